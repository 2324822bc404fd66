import { posix } from "node:path";
import { partOf, type SourceFile } from "../framework/source-files.ts";
import { importsOf } from "./imports.ts";

/** The imports that one part of src/ may have. Its own files are always allowed. */
interface Row {
  /** Other parts, whole. */
  readonly parts: readonly string[];
  /** Its subdirectories, lowest first. Each may import those before it, and the files at the top of the directory. */
  readonly layers?: readonly string[];
  /** Single files or subdirectories of other parts. */
  readonly files?: readonly string[];
  /** Packages and `node:` modules; a trailing `*` matches any suffix. */
  readonly outside?: readonly string[];
  /** Files or path prefixes of this part that may import more. */
  readonly exceptions?: Readonly<Record<string, Pick<Row, "parts" | "outside">>>;
}

/** Every part needs a row, so a new part of kvd must declare its dependencies here. */
export const IMPORT_TABLE: Readonly<Record<string, Row>> = {
  base: { parts: [] },
  paxos: {
    layers: ["membership", "log", "leader"],
    parts: ["base"],
  },
  kv: {
    layers: [
      "access",
      "arguments",
      "audit",
      "history",
      "exactly-once",
      "memtable",
      "shards",
      "operations",
      "fast-path",
    ],
    parts: ["base"],
  },
  transport: {
    layers: ["packets", "delivery", "path", "handshake"],
    parts: ["base"],
  },
  wire: {
    layers: ["members", "clients", "fast-path", "commands"],
    parts: ["base", "paxos", "kv", "transport"],
    outside: ["protobufjs", "protobufjs/*"],
  },
  admission: { parts: ["base", "kv", "transport", "wire"] },
  health: { parts: ["base", "paxos", "wire"] },
  calls: { parts: ["base", "kv", "wire"], files: ["src/core/admission/account.ts"] },
  storage: {
    layers: ["format", "directory", "lmdb", "log", "snapshots", "state", "offline"],
    parts: ["base", "paxos", "kv", "wire"],
    files: [
      "src/system/files/descriptors.ts",
      "src/system/files/owner.ts",
      "src/system/io/disk-space.ts",
      "src/system/io/kernel/file-lock.ts",
      "src/system/io/lmdb-engine.ts",
    ],
    outside: ["node:path"],
    // The real side of the seam in `storage/disk.ts`.
    exceptions: {
      "src/node/storage/directory/": { parts: [], outside: ["node:fs", "node:fs/promises", "node:net"] },
      "src/node/storage/lmdb/lmdb-environment.ts": { parts: [], outside: ["lmdb"] },
      "src/node/storage/lmdb/": { parts: [], outside: ["node:fs"] },
    },
  },
  io: {
    parts: ["base"],
    outside: [
      "hash-wasm",
      "node:events",
      "node:vm",
      "node:worker_threads",
      "node:stream",
      "node:dgram",
      "node:dns",
      "node:net",
      "node:timers",
      "node:timers/*",
      "node:crypto",
      "node:module",
      "node:zlib",
      "node:process",
      "node:perf_hooks",
    ],
    exceptions: {
      "src/system/io/idle-memory.ts": { parts: [], outside: ["node:inspector"] },
      "src/system/io/lmdb-engine.ts": {
        parts: [],
        outside: ["lmdb", "node:crypto", "node:fs", "node:path", "node:url"],
      },
      "src/system/io/kernel/": { parts: [], outside: ["koffi", "node:fs", "node:os", "node:util"] },
      "src/system/io/disk-space.ts": { parts: [], outside: ["node:fs"] },
      "src/system/io/memory-usage.ts": { parts: [], outside: ["node:v8"] },
      "src/system/io/private-file.ts": { parts: [], outside: ["node:fs"] },
      "src/system/io/open-system.ts": { parts: [], outside: ["node:fs"] },
      "src/system/io/relay-network.ts": { parts: ["transport"], outside: ["ws", "node:tls"] },
      "src/system/io/web-socket.ts": {
        parts: [],
        outside: ["ws", "proxy-from-env", "node:http", "node:https", "node:tls"],
      },
      "src/system/io/spent-buffers.ts": { parts: [], outside: ["node:v8"] },
      "src/system/io/system-timers.ts": { parts: ["calls"], outside: ["node:fs"] },
      "src/system/io/udp-network.ts": { parts: [], outside: ["node:events", "node:os"] },
      "src/system/io/unfragmented-bytes.ts": { parts: [], outside: ["node:fs"] },
    },
  },
  runtime: {
    layers: [
      "base",
      "metrics",
      "state",
      "replica",
      "space",
      "keys",
      "members",
      "access",
      "leading",
      "replies",
      "history",
      "reads",
      "watches",
      "writes",
      "replication",
      "snapshots",
      "groups",
      "health",
      "operator",
      "requests",
      "moves",
      "loop",
    ],
    parts: ["base", "paxos", "kv", "health", "transport", "wire", "admission"],
    files: ["src/node/storage/storage.ts", "src/node/storage/snapshot.ts"],
  },
  recorder: {
    parts: ["base", "paxos", "kv", "transport", "wire", "runtime"],
    files: ["src/node/storage/storage.ts"],
    exceptions: { "src/node/recorder/capture-file.ts": { parts: ["files"], outside: ["node:*"] } },
  },
  client: {
    layers: ["arguments", "calls", "ranges", "watches", "live", "locks", "past"],
    parts: ["base", "kv", "transport", "wire", "admission", "calls"],
    exceptions: { "src/client/open.ts": { parts: ["io"] }, "src/client/socket-client.ts": { parts: ["io"] } },
  },
  certificates: { parts: ["base", "kv", "io"], outside: ["@peculiar/*", "node:*"] },
  "http-api": {
    layers: ["http", "access", "monitoring", "simple", "v1"],
    parts: ["base", "certificates", "kv", "health", "admission", "client"],
    // Bytes in JSON; the format of a token, and the keys derived from it; the types of the console's answers; a socket option.
    files: [
      "src/system/text/key-text.ts",
      "src/system/io/principal-token.ts",
      "src/system/io/kernel/reset-on-close.ts",
      "src/gateway/console/reports.ts",
    ],
    exceptions: { "src/gateway/http-api/monitoring/console-kube.ts": { parts: ["kube"] } },
    outside: [
      "fastify",
      "node:crypto",
      "node:events",
      "yaml",
      "negotiator",
      "prom-client",
      "node:http",
      "node:https",
      "node:net",
      "node:stream",
      "node:tls",
    ],
  },
  port: {
    parts: ["base", "kv", "wire", "admission", "calls"],
    // The adapter for HTTP.
    exceptions: { "src/gateway/port/library.ts": { parts: ["client"] } },
  },
  "etcd-protocol": { parts: ["base", "kv", "wire", "io"], outside: ["protobufjs/*", "node:*"] },
  etcd: {
    layers: ["services", "metrics", "server"],
    parts: ["base", "kv", "wire", "calls", "etcd-protocol"],
    files: [
      "src/core/admission/account.ts",
      "src/core/admission/gateway-memory.ts",
      "src/gateway/port/node-port.ts",
      "src/node/daemon/gateway-messages.ts",
    ],
    exceptions: {
      "src/gateway/etcd/services/": { parts: [], outside: ["node:crypto", "node:stream"] },
      "src/gateway/etcd/metrics/": { parts: ["http-api"], outside: [] },
      // The etcd listener authenticates callers as the HTTP API does.
      "src/gateway/etcd/server/": {
        parts: ["io", "admission", "certificates", "http-api"],
        outside: ["node:*"],
      },
    },
  },
  lab: {
    parts: [
      "base",
      "paxos",
      "kv",
      "health",
      "transport",
      "wire",
      "admission",
      "storage",
      "runtime",
      "recorder",
      "calls",
      "client",
    ],
    files: ["src/gateway/console/page/size.ts"],
    exceptions: {
      "src/lab/debugger/page/": { parts: [], outside: ["preact", "preact/hooks"] },
      // The simulated gateways run the real routes and services.
      "src/lab/apis/": { parts: ["http-api", "etcd", "etcd-protocol", "port"] },
      // They run the real reader of backups.
      "src/lab/workload/large-delete.ts": { parts: ["backup"] },
      "src/lab/workload/lasting-backup.ts": { parts: ["backup"] },
      // They fetch and join the snapshots of all groups with the real code, which needs a temporary directory.
      "src/lab/shards/saved-snapshot.ts": { parts: ["backup"] },
      "src/lab/shards/restore.ts": { parts: ["backup", "files"] },
    },
  },
  // Runs in a browser.
  console: {
    parts: ["base"],
    files: ["src/tools/kube/objects/"],
    outside: ["diff"],
    exceptions: { "src/gateway/console/page/": { parts: [], outside: ["preact", "preact/hooks"] } },
  },
  dev: {
    parts: ["base", "client", "io", "processes"],
    files: ["src/system/files/descriptors.ts"],
    outside: [
      "node:child_process",
      "node:fs",
      "node:fs/promises",
      "node:path",
      "node:os",
      "node:net",
      "node:dgram",
    ],
  },
  text: {
    parts: ["base"],
    files: ["src/core/kv/shards/"],
    outside: ["node:*"],
  },
  files: {
    parts: ["base"],
    files: ["src/system/io/kernel/credentials.ts", "src/system/io/kernel/file-attributes.ts"],
    outside: ["yaml", "zod", "node:*"],
  },
  settings: {
    parts: [
      "base",
      "paxos",
      "kv",
      "transport",
      "wire",
      "storage",
      "io",
      "runtime",
      "recorder",
      "client",
      "text",
      "files",
    ],
    outside: ["yaml", "zod", "node:*"],
  },
  import: {
    parts: ["base", "kv", "client", "text", "files"],
    outside: ["dotenv", "properties-file/parser", "yaml", "zod", "node:crypto"],
  },
  apply: { parts: ["base", "kv", "wire", "client", "text"], outside: ["node:*"] },
  processes: { parts: ["base", "io"], outside: ["node:*"] },
  load: { parts: ["base", "io", "client", "text"], outside: ["node:*"] },
  monitor: {
    parts: ["base", "paxos", "kv", "health", "wire", "io", "client", "text"],
    files: ["src/core/transport/echo.ts"],
  },
  members: {
    parts: ["base", "paxos", "wire", "io", "client", "monitor"],
    files: ["src/node/runtime/members/next-membership.ts"],
  },
  shards: { parts: ["base", "kv", "wire", "text", "monitor"] },
  backup: {
    layers: ["snapshot", "format", "restore", "run", "remote", "recovery"],
    parts: [
      "base",
      "paxos",
      "kv",
      "wire",
      "storage",
      "io",
      "calls",
      "client",
      "text",
      "files",
      "settings",
      "monitor",
    ],
    files: ["src/node/runtime/base/roster.ts", "src/node/runtime/state/replay.ts"],
    outside: ["age-encryption", "zod", "node:*"],
  },
  migration: {
    layers: ["bolt", "snapshot", "import", "deployment"],
    parts: [
      "base",
      "paxos",
      "kv",
      "wire",
      "storage",
      "io",
      "client",
      "etcd-protocol",
      "processes",
      "text",
      "files",
      "settings",
      "monitor",
      "backup",
      "certificates",
      "dev",
    ],
    files: ["src/node/runtime/members/backup-principal.ts"],
    outside: ["yauzl", "protobufjs/minimal.js", "yaml", "zod", "node:*"],
  },
  history: {
    parts: ["base", "kv", "client", "io", "files", "storage", "backup"],
    files: ["src/tools/migration/snapshot/scratch-file.ts"],
    outside: ["node:os"],
  },
  kube: {
    layers: ["objects", "past", "files"],
    // The console's page runs `objects/` in a browser.
    parts: [],
    files: ["src/core/base/text/exact-json.ts"],
    outside: ["cborg", "protobufjs/minimal.js", "yaml"],
    exceptions: {
      "src/tools/kube/files/": {
        parts: ["base", "kv", "client", "storage", "migration"],
      },
      "src/tools/kube/past/": { parts: ["base", "kv", "client", "io", "text", "history"] },
    },
  },
  daemon: {
    parts: [
      "base",
      "paxos",
      "kv",
      "transport",
      "wire",
      "storage",
      "io",
      "runtime",
      "recorder",
      "text",
      "files",
      "settings",
      "processes",
    ],
    files: ["src/system/certificates/files.ts"],
    outside: ["pino", "zod", "node:*"],
  },
  process: {
    parts: [
      "base",
      "kv",
      "wire",
      "admission",
      "io",
      "calls",
      "client",
      "certificates",
      "http-api",
      "port",
      "etcd-protocol",
      "etcd",
      "text",
      "settings",
      "monitor",
      "migration",
    ],
    files: [
      "src/gateway/console/reports.ts",
      "src/node/daemon/gateway-messages.ts",
      "src/node/daemon/v8-tuning.ts",
      "src/node/storage/format/snapshot-manifest.ts",
      "src/node/storage/offline/stored-stream.ts",
      "src/node/storage/snapshots/snapshot-file.ts",
      "src/node/runtime/base/log.ts",
    ],
    outside: ["node:*"],
    exceptions: {
      // These run in a process of their own, so the gateway knows nothing of Kubernetes.
      "src/gateway/process/console/kube-": { parts: ["kube", "history", "backup"] },
      "src/gateway/process/relay/": { parts: ["transport"], outside: ["ws", "node:*"] },
    },
  },
  diagnosis: {
    parts: [
      "base",
      "kv",
      "transport",
      "wire",
      "storage",
      "io",
      "recorder",
      "client",
      "text",
      "files",
      "monitor",
    ],
    files: ["src/node/daemon/fault-file.ts"],
    outside: ["node:*"],
  },
  cli: {
    layers: ["shared", "kvcli", "kvadm", "kvd", "kvlab"],
    parts: [
      "base",
      "paxos",
      "kv",
      "health",
      "transport",
      "wire",
      "storage",
      "io",
      "runtime",
      "calls",
      "client",
      "recorder",
      "dev",
      "certificates",
      "http-api",
      "etcd-protocol",
      "etcd",
      "text",
      "files",
      "settings",
      "monitor",
      "backup",
      "migration",
      "history",
      "kube",
      "import",
      "apply",
      "load",
      "members",
      "shards",
      "processes",
      "diagnosis",
    ],
    files: ["src/gateway/console/reports.ts", "src/gateway/console/difference.ts"],
    outside: ["yargs", "yargs/*", "yaml", "zod", "node:*"],
    // The daemon and its tools must work without the lab.
    exceptions: {
      "src/cli/kvlab/": { parts: ["lab"] },
      "src/cli/kvd/": { parts: ["daemon"] },
      "src/cli/kvadm/": { parts: ["daemon"] },
    },
  },
};

const matches = (pattern: string, specifier: string): boolean =>
  pattern.endsWith("*") ? specifier.startsWith(pattern.slice(0, -1)) : specifier === pattern;

/** The file that a relative specifier names, from the repository's root. */
export function resolveImport(from: string, specifier: string): string {
  return posix.normalize(posix.join(posix.dirname(from), specifier));
}

function layerBreach({ layers }: Row, path: string, target: string): string | undefined {
  const [from, to] = [path, target].map((file) => partOf(file).layer);
  if (layers === undefined || from === undefined || to === undefined) return undefined;
  const unlisted = [from, to].find((layer) => !layers.includes(layer));
  if (unlisted !== undefined) return `${unlisted}/ has no place in the order of its directory`;
  return layers.indexOf(to) <= layers.indexOf(from) ? undefined : `${from}/ lies below ${to}/`;
}

function breachReason(path: string, specifier: string): string | undefined {
  const part = partOf(path).part;
  const row = part === undefined ? undefined : IMPORT_TABLE[part];
  if (row === undefined) return `${part ?? "src/"} has no row in the import table`;
  const exception = Object.entries(row.exceptions ?? {}).find(([start]) => path.startsWith(start))?.[1];
  if (!specifier.startsWith(".")) {
    const allowed = [...(row.outside ?? []), ...(exception?.outside ?? [])];
    return allowed.some((pattern) => matches(pattern, specifier)) ? undefined : `${part} may not name it`;
  }
  const target = resolveImport(path, specifier);
  const targetPart = partOf(target).part;
  if (targetPart === undefined) return "it lies outside src/";
  if (targetPart === part) return layerBreach(row, path, target);
  if (row.files?.some((start) => target.startsWith(start)) === true) return undefined;
  const parts = [...row.parts, ...(exception?.parts ?? [])];
  return parts.includes(targetPart) ? undefined : `${part} may not import ${targetPart}`;
}

/** One line per import that the table does not allow; empty when all is well. */
export function importBreaches(file: SourceFile): readonly string[] {
  const breaches: string[] = [];
  for (const { specifier, line } of importsOf(file.text)) {
    const reason = breachReason(file.path, specifier);
    if (reason !== undefined) breaches.push(`${file.path}:${line} imports "${specifier}": ${reason}`);
  }
  return breaches;
}

/** A cycle of imports among the files as `a -> b -> a`, or undefined. Type-only imports count. */
export function importCycle(files: readonly SourceFile[]): string | undefined {
  const targets = new Map<string, readonly string[]>();
  for (const file of files) {
    const relative = importsOf(file.text).filter(({ specifier }) => specifier.startsWith("."));
    targets.set(
      file.path,
      relative.map(({ specifier }) => resolveImport(file.path, specifier)),
    );
  }
  const finished = new Set<string>();
  const walk = (path: string, trail: readonly string[]): string | undefined => {
    if (finished.has(path)) return undefined;
    const seenAt = trail.indexOf(path);
    if (seenAt !== -1) return [...trail.slice(seenAt), path].join(" -> ");
    for (const target of targets.get(path) ?? []) {
      const cycle = walk(target, [...trail, path]);
      if (cycle !== undefined) return cycle;
    }
    finished.add(path);
    return undefined;
  };
  for (const file of files) {
    const cycle = walk(file.path, []);
    if (cycle !== undefined) return cycle;
  }
  return undefined;
}
