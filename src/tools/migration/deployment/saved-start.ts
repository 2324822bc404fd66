import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { z } from "zod";
import { usageError } from "../../../core/base/program-error.ts";
import { type Configuration, Reading, type Start } from "./etcd-flags.ts";
import { propertiesOf } from "./systemd.ts";

// Without a running process, etcd's flags must be read from a file. The shell, systemd and the kubelet each parse such
// files differently. This accepts only the syntax on which they agree, and reports anything else as unclear.

type Variables = Map<string, string>;

const KINDS =
  "specify etcd's process id, kubeadm's etcd.yaml, etcd's config file, its environment file or its unit";
/** A comment or an assignment. Quoted values may span lines. */
const LINE =
  /[ \t]*(?:#.*(?<!\\)|(\w+)=(?:"((?:[^"\\$`]|\\\n)*)"|'([^']*)'|([^\n"'\\$`#;]*?))[ \t]*|)(?:\n|$)/y;
const WORD = /(?:"[^"\\$`]*"|'[^']*'|[^\s"'\\$`#;&|<>()~])+/g;
/** Units pass these to etcd. */
const ARGUMENTS = ["DAEMON_ARGS", "ETCD_OPTS"];
/** Unit settings that change the process's inputs or its view of the system. */
const FOREIGN_PROPERTIES = [
  "PassEnvironment",
  "UnsetEnvironment",
  "RootDirectory",
  "RootImage",
  "BindPaths",
  "BindReadOnlyPaths",
];

const texts = z.array(z.coerce.string()).default([]);
const POD = z.object({
  spec: z.object({
    containers: z.array(
      z.object({
        name: z.string().default(""),
        command: texts,
        args: texts,
        envFrom: z.unknown().optional(),
        env: z.array(z.object({ name: z.string(), value: z.coerce.string().optional() })).default([]),
        volumeMounts: z
          .array(z.object({ name: z.string(), mountPath: z.string(), subPath: z.string().default("") }))
          .default([]),
      }),
    ),
    volumes: z
      .array(z.object({ name: z.string(), hostPath: z.object({ path: z.string() }).optional() }))
      .default([]),
  }),
});

/** `source` is a file, or the name of a unit. Rejects with a ProgramError that names it. */
export async function readSaved(source: string): Promise<Configuration> {
  const read = await configurationIn(source, new Reading(source));
  if (read.given.size > 0 || read.unclear.length > 0) return read;
  throw usageError(`'${source}' has no etcd option: ${KINDS}`);
}

async function configurationIn(path: string, reading: Reading): Promise<Configuration> {
  if (/^[^/]+\.service$/.test(path) && !existsSync(path)) return ofUnit(path, reading);
  const text = await reading.text(path);
  if (/^\[Service\]/m.test(text)) return ofUnit(path, reading);
  // etcd's working directory is unknown, so relative paths are also resolved against the file's directory.
  const hostPath = (named: string): string =>
    existsSync(named) ? resolve(named) : resolve(dirname(path), named);
  if (/^\s*(?:\{|"?[\w-]+"?:(?:\s|$))/m.test(text)) {
    if (/(?:^|[{,]\s*)"?kind"?:/m.test(text))
      return reading.ofStart(podStart(path, reading.yaml(text, path), reading));
    return reading.ofFlags(reading.flagsOfConfig(text, path), hostPath);
  }
  const variables: Variables = new Map();
  if (!/ETCD_|DAEMON_ARGS|etcd\s/.test(text)) return reading.ofFlags(variables, hostPath);
  const script = text.replace(/^(?:\s*#.*\n)*\s*/, "");
  if (/^(?:exec\s+)?[^\s=]*etcd\s/.test(script))
    return reading.ofStart({ words: etcdWords(wordsOf(script, variables), reading), variables, hostPath });
  assign(variables, text, (line) =>
    reading.noteUnknown("kvd cannot fully parse this line", `${path}:${line}`),
  );
  for (const [name, value] of variables)
    if (/(?:^|\s)--?[a-z]/.test(value) && !ARGUMENTS.includes(name))
      reading.noteUnknown(`kvd cannot determine whether etcd receives ${name}`);
  const line = ["etcd", ...ARGUMENTS.flatMap((name) => (variables.has(name) ? `$${name}` : []))].join(" ");
  const words = etcdWords(wordsOf(line, variables), reading);
  return { ...(await reading.ofStart({ words, variables, hostPath })), isPartial: true };
}

async function ofUnit(path: string, reading: Reading): Promise<Configuration> {
  const unit = basename(path);
  const property = await propertiesOf(unit);
  const [fragment] = property("FragmentPath");
  if (fragment === undefined || (existsSync(path) && realpathSync(path) !== realpathSync(fragment))) {
    reading.noteUnknown("systemd has not loaded this unit, so kvd cannot determine what it starts");
    return reading.ofFlags(new Map(), resolve);
  }
  for (const file of [fragment, ...property("DropInPaths").flatMap((paths) => paths.split(" "))])
    await reading.text(file);
  const variables: Variables = new Map();
  const own = wordsOf(property("Environment").join(" "), variables);
  if (own === undefined) reading.noteUnknown("kvd cannot fully parse its Environment");
  for (const [name = "", value = ""] of own?.map((word) => word.split(/=(.*)/s)) ?? [])
    variables.set(name, value);
  for (const file of property("EnvironmentFiles").map((one) => one.replace(/ \(ignore_errors=\w+\)$/, ""))) {
    if (file.includes("*")) reading.noteUnknown(`kvd does not expand '${file}'`);
    const text = existsSync(file) ? await reading.text(file) : "";
    assign(variables, text, (line) =>
      reading.noteUnknown("kvd cannot fully parse this line", `${file}:${line}`),
    );
  }
  for (const name of FOREIGN_PROPERTIES)
    if (property(name).length > 0) reading.noteUnknown(`kvd does not follow its ${name}`);
  // systemd reports the arguments unquoted.
  const [, line = ""] = /argv\[\]=(.*) ; ignore_errors=/.exec(property("ExecStart").join()) ?? [];
  const script = /^\S*sh -c (.*)/.exec(line)?.[1] ?? (/["']/.test(line) ? "" : line);
  const withUnset = new Map([...ARGUMENTS.map((name) => [name, ""] as const), ...variables]);
  const words = etcdWords(wordsOf(script, withUnset), reading);
  const directory = property("WorkingDirectory")[0]?.replace(/^[!-]/, "") ?? "/";
  const read = await reading.ofStart({ words, variables, hostPath: (named) => resolve(directory, named) });
  const usual = resolve(directory, `${read.flags.get("name") ?? "default"}.etcd`);
  return { ...read, flags: new Map([["data-dir", usual], ...read.flags]), unit };
}

function podStart(path: string, content: unknown, reading: Reading): Start {
  const { containers = [], volumes = [] } = POD.safeParse(content).data?.spec ?? {};
  const container = containers.find(
    ({ name, command }) => name === "etcd" || basename(command[0] ?? "") === "etcd",
  );
  if (container === undefined) throw usageError(`'${path}' is not a Pod with an etcd container: ${KINDS}`);
  const variables: Variables = new Map();
  const expanded = (text: string): string =>
    text.replaceAll(/\$\((\w+)\)/g, (whole, name: string) => variables.get(name) ?? whole);
  for (const { name, value } of container.env) {
    if (value !== undefined) variables.set(name, expanded(value));
    if (name.startsWith("ETCD_") && (variables.get(name) ?? "$").includes("$"))
      reading.noteUnknown(`only the kubelet can resolve ${name}`);
  }
  if (container.envFrom !== undefined)
    reading.noteUnknown("only the kubelet can resolve the variables of envFrom");
  const line = [...container.command, ...container.args].map(expanded);
  const script = /^-\w*c$/.test(line[1] ?? "") ? line[2] : undefined;
  const words =
    script !== undefined ? wordsOf(script, variables) : line.join().includes("$") ? undefined : line;
  const mounts = container.volumeMounts.toSorted((a, b) => b.mountPath.length - a.mountPath.length);
  const hostPath = (named: string): string | undefined => {
    const inside = resolve("/", named);
    const mount = mounts.find(({ mountPath }) => `${inside}/`.startsWith(join(mountPath, "/")));
    const outside = volumes.find(({ name }) => name === mount?.name)?.hostPath?.path;
    return mount && outside && join(outside, mount.subPath, inside.slice(resolve(mount.mountPath).length));
  };
  return { words: etcdWords(words, reading), variables, hostPath };
}

/** Reads an environment file. Calls `onUnclear` with the number of each skipped line. */
function assign(variables: Variables, text: string, onUnclear: (line: number) => void): void {
  for (let at = 0; at < text.length;) {
    LINE.lastIndex = at;
    const [whole, name, double, single, bare] = LINE.exec(text) ?? [];
    if (name !== undefined) variables.set(name, double?.replaceAll("\\\n", "") ?? single ?? bare ?? "");
    if (whole === undefined) onUnclear(text.slice(0, at).split("\n").length);
    at = whole === undefined ? text.indexOf("\n", at) + 1 || text.length : at + whole.length;
  }
}

/** The words of one simple command. Undefined for anything else, and for a variable that is unknown or not plain. */
function wordsOf(line: string, variables: ReadonlyMap<string, string>): readonly string[] | undefined {
  if (/'[^']*\$/.test(line)) return undefined;
  const filled = (whole: string, name: string, allowed: RegExp): string => {
    const value = variables.get(name);
    return value !== undefined && allowed.test(value) ? value.replaceAll("\n", " ") : whole;
  };
  const expanded = line
    .replaceAll("\\\n", "")
    .trim()
    .replace(/^GOMAXPROCS=\S+\s/, "")
    .replaceAll(/\$\{(\w+)\}/g, (whole, name) => filled(whole, name, /^[^\s"'$]*$/))
    .replaceAll(/(?<=\s)\$(\w+)(?=\s|$)/g, (whole, name) => filled(whole, name, /^[^"'$]*$/));
  if (/[^ \t]/.test(expanded.replaceAll(WORD, ""))) return undefined;
  return (expanded.match(WORD) ?? []).map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2"));
}

/** The arguments, if the command is etcd itself. */
function etcdWords(words: readonly string[] | undefined, reading: Reading): readonly string[] {
  const [program = "", ...rest] = words?.[0] === "exec" ? words.slice(1) : (words ?? []);
  if (basename(program) === "etcd" && !program.includes("=")) return rest;
  reading.noteUnknown("kvd cannot fully parse the command that starts etcd");
  return [];
}
