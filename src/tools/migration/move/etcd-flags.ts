import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";
import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { z } from "zod";
import { localError, usageError } from "../../../core/base/program-error.ts";
import { HAND_WRITTEN_BYTES_MAX, readText } from "../../../system/files/text-file.ts";
import { readYaml } from "../../../system/files/yaml-file.ts";

// etcd takes each option as a flag or as a variable. With --config-file it ignores both, and reads only that file.

/** One member's options, by the names of their flags without dashes in front. Paths are absolute, and those of the host. */
export type EtcdFlags = ReadonlyMap<string, string>;

/** What etcd is started with. */
interface Start {
  readonly words: readonly string[];
  readonly variables: ReadonlyMap<string, string>;
  /** Where a path of etcd's lies on this machine. */
  readonly hostPath: (path: string) => string;
}

/** Where systemd looks for a unit, in its order. */
export const UNIT_FOLDERS = [
  "/etc/systemd/system",
  "/usr/lib/systemd/system",
  "/lib/systemd/system",
] as const;

const CONFIGURATION = {
  name: "a configuration of etcd",
  bytesMax: HAND_WRITTEN_BYTES_MAX,
  advice: "name etcd's manifest, its config file, its environment file or its process id",
};
const KINDS =
  "name kubeadm's etcd.yaml, etcd's config file, its environment file, its unit or its process id";
const PATH_FLAG = /-(?:file|dir)$/;
/** Images and Kubernetes set these, and etcd has no such flags. */
const NO_FLAG = /^ETCD_(?:UNSUPPORTED_ARCH|VERSION|VER|PORT(?:_.*)?|(?:\w+_)?SERVICE_(?:HOST|PORT.*))$/;
/** A word of a shell or of systemd. */
const WORD = /(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^\s"'])+/g;
/** The sections of the config file for TLS, and what their keys' flags begin with. */
const SECTIONS: Readonly<Record<string, string>> = {
  "client-transport-security": "",
  "peer-transport-security": "peer-",
};

const texts = z.array(z.coerce.string()).default([]);
const POD = z.object({
  spec: z.object({
    containers: z.array(
      z.object({
        name: z.string().default(""),
        command: texts,
        args: texts,
        env: z.array(z.object({ name: z.string(), value: z.coerce.string().optional() })).default([]),
        volumeMounts: z.array(z.object({ name: z.string(), mountPath: z.string() })).default([]),
      }),
    ),
    volumes: z
      .array(z.object({ name: z.string(), hostPath: z.object({ path: z.string() }).optional() }))
      .default([]),
  }),
});

/** The ids of the etcd processes on this machine. */
export function runningEtcds(): readonly string[] {
  const pids = existsSync("/proc") ? readdirSync("/proc").filter((name) => /^\d+$/.test(name)) : [];
  return pids.filter((pid) => basename(processWords(pid, "cmdline")[0] ?? "") === "etcd");
}

/** `source` is a file or a process id. Rejects with a ProgramError that names it. */
export async function readEtcdFlags(source: string): Promise<EtcdFlags> {
  if (/^\d+$/.test(source) && !existsSync(source)) {
    const start = processStart(source);
    const flags = await flagsOfStart(start);
    return new Map([["data-dir", start.hostPath(defaultDataDirectory(flags))], ...flags]);
  }
  const flags = await flagsOfFile(source);
  if (flags.size === 0) throw usageError(`'${source}' has no option of etcd: ${KINDS}`);
  return flags;
}

/** Relative to the directory in which etcd starts. */
export const defaultDataDirectory = (flags: EtcdFlags): string => `${flags.get("name") ?? "default"}.etcd`;

async function flagsOfFile(path: string): Promise<EtcdFlags> {
  const text = await textOf(path);
  // etcd's own directory is unknown, so a relative path is looked for beside the file, too.
  const hostPath = (named: string): string =>
    existsSync(named) ? resolve(named) : resolve(dirname(path), named);
  const isUnit = /^\[Service\]/m.test(text);
  if (isUnit || !/^\s*(?:\{|"?[\w-]+"?:(?:\s|$))/m.test(text))
    return flagsOfStart({
      ...(await linesStart(isUnit ? await wholeUnit(path, text) : text, hostPath)),
      hostPath,
    });
  const content = yamlIn(path, text);
  return "kind" in content ? flagsOfStart(podStart(path, content)) : onHost(configFlags(content), hostPath);
}

async function textOf(path: string): Promise<string> {
  return (await readText(path, CONFIGURATION)).replaceAll(/\r\n?/g, "\n");
}

/** A unit with its drop-ins, and with systemd's specifiers replaced. */
async function wholeUnit(path: string, text: string): Promise<string> {
  const unit = path.endsWith(".service") ? basename(path) : "etcd.service";
  // Of two drop-ins with one name, that in /etc counts.
  const dropIns = new Map<string, string>();
  for (const folder of [`${path}.d`, join(UNIT_FOLDERS[0], `${basename(path)}.d`)].filter(existsSync))
    for (const name of readdirSync(folder)) if (name.endsWith(".conf")) dropIns.set(name, join(folder, name));
  const parts = await Promise.all([...dropIns].sort().map(([, file]) => textOf(file)));
  const N = basename(unit, ".service");
  const [p = "", i = ""] = N.split("@");
  const specifiers: Record<string, string> = {
    H: hostname(),
    l: hostname().replace(/\..*/, ""),
    n: unit,
    N,
    p,
    i,
    "%": "%",
  };
  return [text, ...parts]
    .join("\n")
    .replaceAll(/%(.)/g, (whole, letter: string) => specifiers[letter] ?? whole);
}

function yamlIn(path: string, text: string): object {
  const { document, problems } = readYaml(text);
  const [broken] = problems;
  if (broken !== undefined) throw usageError(`${path}:${broken.line}: not YAML: ${broken.reason}`);
  const content: unknown = document.toJS();
  if (typeof content === "object" && content !== null && !Array.isArray(content)) return content;
  throw usageError(`'${path}' has no option of etcd: ${KINDS}`);
}

async function flagsOfStart({ words, variables, hostPath }: Start): Promise<EtcdFlags> {
  const flags = new Map<string, string>();
  for (const [name, value] of variables)
    if (name.startsWith("ETCD_") && !NO_FLAG.test(name) && value !== "")
      flags.set(name.slice("ETCD_".length).toLowerCase().replaceAll("_", "-"), value);
  for (const [index, word] of words.entries()) {
    const [, name, value] = /^--?([a-z][\w.-]*)(?:=(.*))?$/is.exec(word) ?? [];
    const next = words[index + 1];
    if (name !== undefined)
      flags.set(name, value ?? (next === undefined || next.startsWith("-") ? "true" : next));
  }
  const file = flags.get("config-file");
  if (!file) return onHost(flags, hostPath);
  return onHost(configFlags(yamlIn(hostPath(file), await textOf(hostPath(file)))), hostPath);
}

function onHost(flags: EtcdFlags, hostPath: Start["hostPath"]): EtcdFlags {
  const given = [...flags].filter(([, value]) => value !== "");
  return new Map(given.map(([name, value]) => [name, PATH_FLAG.test(name) ? hostPath(value) : value]));
}

function configFlags(content: object): EtcdFlags {
  const textOfValue = (value: unknown): string =>
    typeof value === "object" && value !== null ? Object.values(value).join(",") : String(value ?? "");
  const entries = Object.entries(content).flatMap(([key, value]): [string, string][] => {
    const start = SECTIONS[key];
    if (start === undefined) return [[key, textOfValue(value)]];
    return Object.entries(value ?? {}).map(([name, inner]) => {
      const flag = name.startsWith("allowed-") ? `${start || "client-"}cert-${name}` : `${start}${name}`;
      return [flag, textOfValue(inner)];
    });
  });
  return new Map(entries);
}

function podStart(path: string, content: object): Start {
  const { containers = [], volumes = [] } = POD.safeParse(content).data?.spec ?? {};
  const container = containers.find(
    ({ name, command }) => name === "etcd" || basename(command[0] ?? "") === "etcd",
  );
  if (container === undefined) throw usageError(`'${path}' is no Pod with a container of etcd: ${KINDS}`);
  const variables = new Map(container.env.flatMap(({ name, value }) => (value ? [[name, value]] : [])));
  const line = [...container.command, ...container.args].map((word) =>
    word.replaceAll(/\$\((\w+)\)/g, (whole, name: string) => variables.get(name) ?? whole),
  );
  const script = /^-\w*c$/.test(line[1] ?? "") ? line[2] : undefined;
  const mounts = container.volumeMounts.toSorted((a, b) => b.mountPath.length - a.mountPath.length);
  const hostPath = (named: string): string => {
    const inside = resolve("/", named);
    const mount = mounts.find(({ mountPath }) => `${inside}/`.startsWith(join(mountPath, "/")));
    const outside = volumes.find(({ name }) => name === mount?.name)?.hostPath?.path;
    return mount && outside ? join(outside, inside.slice(resolve(mount.mountPath).length)) : inside;
  };
  return { words: script === undefined ? line : etcdWords(wordsOf(script, variables)), variables, hostPath };
}

/** An environment file, a unit of systemd, or a saved command line. */
async function linesStart(
  text: string,
  hostPath: Start["hostPath"],
  variables = new Map<string, string>(),
): Promise<Omit<Start, "hostPath">> {
  const assign = (word: string): void => {
    const [, name, value = ""] = /^(\w+)=(.*)$/s.exec(word) ?? [];
    if (name !== undefined) variables.set(name, value);
  };
  let command = "etcd $DAEMON_ARGS $ETCD_OPTS";
  const lines = text.replaceAll(/^\s*[#;].*\n?/gm, "").replaceAll(/\\[ \t]*\n/g, "");
  // systemd lets the files override a unit's own variables, wherever it names them.
  const isFile = (line: string): number => Number(/^\s*EnvironmentFile\b/.test(line));
  for (const line of lines.split("\n").sort((one, other) => isFile(one) - isFile(other))) {
    const [, name, value = ""] = /^\s*(?:export\s+)?(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
    if (name === "Environment") wordsOf(value, variables).forEach(assign);
    else if (name === "EnvironmentFile") {
      const path = hostPath(value.trim().replace(/^-/, ""));
      const included = value.startsWith("-") && !existsSync(path) ? "" : await textOf(path);
      await linesStart(included.replaceAll(/^\s*EnvironmentFile.*/gm, ""), hostPath, variables);
    } else if (name === "ExecStart") command = value;
    else if (name !== undefined) assign(`${name}=${wordsOf(value, variables).join(" ")}`);
    else if (/(?:^|[\s/])etcd\s+-/.test(line)) command = line;
  }
  const words = etcdWords(wordsOf(command, variables));
  variables.delete("ETCD_OPTS");
  return { words, variables };
}

/** Splits a line, removes its quotes and its comment, and puts in the variables. */
function wordsOf(line: string, variables: ReadonlyMap<string, string>): readonly string[] {
  const expanded = line
    .replaceAll(/\\\n/g, "")
    .replaceAll(
      /\$\{(\w+)\}|\$(\w+)/g,
      (_, braced?: string, bare?: string) => variables.get(braced ?? bare ?? "") ?? "",
    );
  const words = [...(expanded.match(WORD) ?? [])];
  const comment = words.findIndex((word) => word.startsWith("#"));
  return (comment === -1 ? words : words.slice(0, comment)).map((word) =>
    word.replaceAll(/"((?:[^"\\]|\\.)*)"|'([^']*)'/g, "$1$2"),
  );
}

/** Leaves out what starts etcd, such as `exec` or `docker run` with its options. */
function etcdWords(words: readonly string[]): readonly string[] {
  const isProgram = (word: string, index: number): boolean =>
    /^[^=]*$/.test(word) && basename(word) === "etcd" && !/^--?[a-z]/.test(words[index - 1] ?? "");
  return words.slice(words.findLastIndex(isProgram) + 1);
}

function processStart(pid: string): Start {
  const [program = "", ...words] = processWords(pid, "cmdline");
  if (basename(program) !== "etcd") throw usageError(`no etcd runs as process ${pid}: ${KINDS}`);
  let directory: string;
  try {
    directory = readlinkSync(`/proc/${pid}/cwd`);
  } catch (cause) {
    const message = `the process ${pid} belongs to another user: run this as root, or name etcd's files`;
    throw localError("file", message, cause);
  }
  const pairs = processWords(pid, "environ").map((entry) => entry.split(/=(.*)/s));
  const variables = new Map(pairs.map(([name = "", value = ""]) => [name, value]));
  return { words, variables, hostPath: (path) => (isAbsolute(path) ? path : join(directory, path)) };
}

/** Empty if the process has ended. */
function processWords(pid: string, file: "cmdline" | "environ"): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8").split("\0").slice(0, -1);
  } catch {
    return [];
  }
}
