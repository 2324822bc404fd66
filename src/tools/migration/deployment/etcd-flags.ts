import { existsSync, statSync } from "node:fs";
import { parseDocument } from "yaml";
import { HAND_WRITTEN_BYTES_MAX, readText } from "../../../system/files/text-file.ts";

// Implements etcd's configuration rules: options come from flags or environment variables, unless --config-file
// overrides both. `etcd-process.ts` and `saved-start.ts` discover the actual startup configuration.

/** One member's options, keyed by flag name without the leading dashes. */
export type EtcdFlags = ReadonlyMap<string, string>;

/** Additional information about a flag beyond its value. */
export interface Remark {
  readonly flag: string;
  readonly value: string;
  readonly verdict: "not needed" | "blocking";
  readonly note: string;
  /** As in `Verdict`. */
  readonly isFinal?: boolean;
}

export interface Configuration {
  /** A file, a unit or a process id. */
  readonly source: string;
  /** The flags exactly as passed to etcd. */
  readonly given: EtcdFlags;
  /** The same, with paths resolved to absolute host paths. */
  readonly flags: EtcdFlags;
  readonly remarks: readonly Remark[];
  /** Configuration that kvd cannot fully interpret. Each entry blocks the migration. */
  readonly unclear: readonly string[];
  /** When its files last changed, or when the process was read; in ms since the epoch. */
  readonly timeMs: number;
  /** An environment file may have only some of the flags. */
  readonly isPartial?: boolean;
  /** The systemd unit that runs etcd, if known. */
  readonly unit?: string | undefined;
}

/** etcd's startup configuration. */
export interface Start {
  readonly words: readonly string[];
  readonly variables: ReadonlyMap<string, string>;
  /** Maps one of etcd's paths to a host path. Undefined if it exists only inside a container. */
  readonly hostPath: (path: string) => string | undefined;
  /** Where its config file can be read, if not at its `hostPath`. */
  readonly readablePath?: (path: string) => string | undefined;
}

/** Reads a configuration's files and records any ambiguities. */
export class Reading {
  readonly #source: string;
  readonly #unclear: string[] = [];
  readonly #remarks: Remark[] = [];
  #timeMs = 0;

  constructor(source: string) {
    this.#source = source;
  }

  /** Rejects with a ProgramError. */
  async text(path: string): Promise<string> {
    const text = await readText(path, CONFIGURATION);
    this.#timeMs = Math.max(this.#timeMs, statSync(path).mtimeMs);
    return text.replaceAll(/\r\n?/g, "\n");
  }

  /** `what` must not quote a value, which may be a password. */
  noteUnknown(what: string, where = this.#source): void {
    this.#unclear.push(`${where}: ${what}`);
  }

  /** Rejects with a ProgramError if the config file cannot be read. */
  async ofStart({ words, variables, hostPath, readablePath = hostPath }: Start): Promise<Configuration> {
    const given = new Map([...flagsOfVariables(variables), ...this.#flagsOfWords(words)]);
    const file = given.get("config-file");
    if (!file) return this.ofFlags(given, hostPath);
    const path = readablePath(file) ?? file;
    return this.ofFlags(this.flagsOfConfig(await this.text(path), path).set("config-file", file), hostPath);
  }

  ofFlags(all: EtcdFlags, hostPath: Start["hostPath"]): Configuration {
    const given = new Map([...all].filter(([, value]) => value !== ""));
    const flags = new Map(given);
    for (const [flag, value] of given) {
      const path = /-(?:file|dir)$/.test(flag) ? hostPath(value) : value;
      flags.set(flag, path ?? value);
      if (path === undefined && NEEDED_PATHS.test(flag))
        this.#remarks.push({
          flag,
          value,
          verdict: "blocking",
          note: ONLY_INSIDE,
          isFinal: !existsSync(value),
        });
    }
    const [remarks, unclear] = [this.#remarks, this.#unclear];
    return { source: this.#source, given, flags, remarks, unclear, timeMs: this.#timeMs };
  }

  /** etcd parses YAML 1.1 with case-insensitive keys, and the last duplicate wins. */
  flagsOfConfig(text: string, path: string): Map<string, string> {
    const flags = new Map<string, string>();
    const unused = (flag: string, value: unknown, where: string) =>
      this.#remarks.push({
        flag,
        value: textOf(value),
        verdict: "not needed",
        note: `etcd ignores it ${where}`,
      });
    for (const [key, value] of entriesOf(this.yaml(text, path))) {
      const start = SECTIONS.get(key);
      if (start !== undefined)
        for (const [name, inner] of entriesOf(value)) {
          if (!SECTION_KEYS.test(name)) unused(name, inner, `under ${key}`);
          else
            flags.set(
              name.startsWith("allowed-") ? `${start || "client-"}cert-${name}` : start + name,
              textOf(inner),
            );
        }
      else if (ONLY_FLAGS.test(key)) unused(key, value, "at the top of its config file");
      else flags.set(key, textOf(value));
    }
    return flags;
  }

  /** Undefined if the text is not plain YAML. */
  yaml(text: string, path: string): unknown {
    const document = parseDocument(text, { version: "1.1", uniqueKeys: false });
    const [flaw] = [...document.errors, ...document.warnings];
    try {
      if (flaw === undefined) return document.toJS();
    } catch {
      // An alias refers to an undefined anchor.
    }
    return void this.noteUnknown(
      "kvd cannot read this YAML",
      flaw?.linePos ? `${path}:${flaw.linePos[0].line}` : path,
    );
  }

  /** Follows the rules of Go's flag package. */
  #flagsOfWords(words: readonly string[]): EtcdFlags {
    const flags = new Map<string, string>();
    for (const rest = [...words]; rest.length > 0 && rest.join() !== "--";) {
      const [, name, value] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(rest.shift() ?? "") ?? [];
      if (name === undefined) this.noteUnknown(`etcd's argument ${words.length - rest.length} is not a flag`);
      else if (value !== undefined || SWITCHES.includes(name.replace(/^experimental-/, "")))
        flags.set(name, value ?? "true");
      else if (/^--?[a-z]/.test(rest[0] ?? "-a"))
        this.noteUnknown(`--${name} has no value, so etcd uses the next flag as its value`);
      else flags.set(name, rest.shift() ?? "");
    }
    return flags;
  }
}

const CONFIGURATION = {
  name: "an etcd configuration",
  bytesMax: HAND_WRITTEN_BYTES_MAX,
  advice: "specify etcd's process id, its manifest, its config file or its environment file",
};
const NEEDED_PATHS = /^(?:data-dir|wal-dir|cert-file|key-file|trusted-ca-file|client-crl-file)$/;
const ONLY_INSIDE = "this path exists only in etcd's container: put it on a persistent volume";
/** Set by container images and Kubernetes; these are not etcd flags. */
const NO_FLAG = /^ETCD_(?:UNSUPPORTED_ARCH|VERSION|VER|OPTS|PORT(?:_.*)?|(?:\w+_)?SERVICE_(?:HOST|PORT.*))$/;
/** Flags that do not consume the next argument. */
const SWITCHES = `
  auto-tls client-cert-auth compact-hash-check-enabled debug discovery-insecure-skip-tls-verify
  discovery-insecure-transport enable-distributed-tracing enable-grpc-gateway enable-lease-checkpoint
  enable-lease-checkpoint-persist enable-log-rotation enable-pprof enable-v2 force-new-cluster
  initial-corrupt-check initial-election-tick-advance memory-mlock peer-auto-tls peer-client-cert-auth
  peer-skip-client-san-verification pre-vote socket-reuse-address socket-reuse-port strict-reconfig-check
  stop-grpc-service-on-defrag txn-mode-write-with-shared-buffer unsafe-no-fsync version`.split(/\s+/);
/** The config file's TLS sections and their flag prefixes. */
const SECTIONS = new Map([
  ["client-transport-security", ""],
  ["peer-transport-security", "peer-"],
]);
const SECTION_KEYS =
  /^(?:(?:client-)?(?:cert|key)-file|client-cert-auth|trusted-ca-file|auto-tls|allowed-(?:cn|hostname))$/;
/** These are not valid top-level keys in the config file. */
const ONLY_FLAGS = /^(?:peer-.*|client-(?:cert|key|crl)-.*|(?:cert|key|trusted-ca|config)-file|auto-tls)$/;

function flagsOfVariables(variables: Start["variables"]): readonly (readonly [string, string])[] {
  return [...variables]
    .filter(([name, value]) => /^ETCD_[A-Z\d_]+$/.test(name) && !NO_FLAG.test(name) && value !== "")
    .map(([name, value]) => [name.slice("ETCD_".length).toLowerCase().replaceAll("_", "-"), value]);
}

/** etcd converts the file to JSON with sorted keys, so the spelling that sorts last wins. */
function entriesOf(map: unknown): readonly (readonly [string, unknown])[] {
  return Object.entries(typeof map === "object" ? (map ?? {}) : {})
    .filter(([, value]) => value !== null)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([key, value]) => [key.toLowerCase(), value]);
}

function textOf(value: unknown): string {
  return typeof value === "object" && value !== null ? Object.values(value).join(",") : String(value);
}
