import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { endianness, uptime } from "node:os";
import { basename, join, relative, resolve } from "node:path";
import { localError, ProgramError, usageError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import { parseEndpoint } from "../../../core/base/text/endpoint-text.ts";
import { identify, type ProcessIdentity } from "../../../system/processes/process-identity.ts";
import { type Configuration, Reading, type Remark } from "./etcd-flags.ts";
import { databasePath, isStopped, type LogOwner, lastStartOf, ownerOfSegment } from "./member-file.ts";
import type { Setup } from "./member-setup.ts";
import { unitOf } from "./systemd.ts";
import { addressOfUrl, DEFAULT_CLIENT_URL, isEverywhere } from "./verdicts.ts";

// Reads a running etcd's effective configuration from /proc, regardless of how it was started: arguments, environment,
// mounts, open files and listening sockets.

/** An etcd member that runs on this machine. */
export interface EtcdProcess extends LogOwner {
  readonly identity: ProcessIdentity;
  readonly hasOwnNetwork: boolean;
}

export interface Observed extends Configuration {
  readonly process: EtcdProcess;
  /** From `lastStartOf`. */
  readonly startMs: number | undefined;
  /** All of its listen addresses, client and otherwise. */
  readonly sockets: readonly Address[];
  readonly variables: ReadonlyMap<string, string>;
}

export const isObserved = (one: Configuration): one is Observed => "sockets" in one;

const DATABASE = "/member/snap/db";
const TICK_MS = 10;
/** The kernel rounds file timestamps and process start times. */
const ROUNDING_MS = 50;
const LISTENING = "0A";
const OWN_NETWORK =
  "etcd has its own network namespace, so kvd cannot determine where its port is published: use host networking, or accept this address";

/** The running etcd processes that this user may inspect. */
export function runningEtcds(): readonly EtcdProcess[] {
  const pids = existsSync("/proc") ? readdirSync("/proc").filter((name) => /^\d+$/.test(name)) : [];
  return pids.flatMap((pid) => orNothing(() => etcdAt(pid)) ?? []);
}

/**
 * Finds a member's process by ID. etcd derives IDs from peer URLs, so clusters that use the defaults share IDs. Ties
 * are broken by data directory, then by client listener. Throws if the match is still ambiguous.
 */
export function processOfMember(id: string | undefined, member: Setup): EtcdProcess | undefined {
  const all = runningEtcds().filter((one) => one.member === id);
  const here = all.filter(({ hasOwnNetwork }) => !hasOwnNetwork);
  const listener = parseEndpoint(member.settings["etcd.listen"] ?? "");
  const hasData = ({ identity }: EtcdProcess) =>
    openFiles(`${identity.pid}`).some(([descriptor]) => isSameFile(descriptor, databasePath(member)));
  const hasListener = ({ identity }: EtcdProcess) =>
    listener !== undefined && listeningSockets(`${identity.pid}`).some((one) => overlap(one, listener));
  const own =
    all.find((one) => orNothing(() => hasData(one))) ?? here.find((one) => orNothing(() => hasListener(one)));
  if (own !== undefined || all.length === 0 || isStopped(member)) return own;
  // A container may have its own network namespace.
  const candidates = here.length > 0 ? here : all;
  if (candidates.length === 1) return candidates[0];
  const pids = candidates.map(({ identity }) => identity.pid).join(", ");
  const message = `the processes ${pids} all have the same etcd member id, and none uses '${member.data_dir}': specify its configuration`;
  throw new ProgramError(message, { reason: "refused", code: "blocked" });
}

/** Whether a client could reach both at one address. */
export const overlap = (one: Address, other: Address): boolean =>
  one.port === other.port && (one.host === other.host || isEverywhere(one) || isEverywhere(other));

/** Rejects with a ProgramError unless it is an etcd member. */
export async function observe(pid: string): Promise<Observed> {
  try {
    const found = etcdAt(pid);
    const seen = found && (await observed(pid, found));
    // Anything read while the process was closing its files would be wrong.
    if (seen !== undefined && etcdAt(pid) !== undefined) return seen;
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === "EACCES")
      throw localError("file", `the process ${pid} belongs to another user: run this as root`, cause);
    if (code !== "ENOENT" && code !== "ESRCH") throw cause;
  }
  throw usageError(
    `no etcd is running as process ${pid}: specify a member that has started, or its configuration`,
  );
}

async function observed(pid: string, process: EtcdProcess): Promise<Observed> {
  const pairs = wordsIn(pid, "environ").map((entry) => entry.split(/=(.*)/s));
  // Go uses the first occurrence of a duplicate environment variable.
  const variables = new Map(pairs.reverse().map(([name = "", value = ""]) => [name, value]));
  const directory = readlinkSync(`/proc/${pid}/cwd`);
  const readablePath = (path: string): string => join(`/proc/${pid}/root`, resolve(directory, path));
  const hostPath = (path: string) => onHost(pid, resolve(directory, path), readablePath(path));
  const words = wordsIn(pid, "cmdline").slice(1);
  const read = await new Reading(pid).ofStart({ words, variables, hostPath, readablePath });
  const flags = new Map(read.flags);
  const remarks = read.remarks.filter(({ flag }) => flag !== "data-dir");
  const block = (flag: string, note: string, isFinal = false) =>
    remarks.push({ flag, value: read.given.get(flag) ?? "", verdict: "blocking", note, isFinal });

  const [descriptor = "", database = ""] = openFiles(pid).find(([, path]) => path.endsWith(DATABASE)) ?? [];
  const candidates = [join(flags.get("data-dir") ?? "", DATABASE), onHost(pid, database, descriptor)];
  const own = candidates.find((path) => path !== undefined && isSameFile(path, descriptor));
  flags.set("data-dir", (own ?? database).slice(0, -DATABASE.length));
  if (own === undefined)
    block("data-dir", "etcd's data exists only in its container: put it on a volume", true);

  const startMs = Date.now() - (uptime() * 1000 - process.identity.startTicks * TICK_MS);
  // etcd reads these only once.
  for (const flag of ["config-file", "trusted-ca-file"]) {
    const path = read.given.get(flag);
    if (
      path !== undefined &&
      (orNothing(() => statSync(readablePath(path)).mtimeMs) ?? 0) > startMs + ROUNDING_MS
    )
      block(flag, "the file has changed since etcd read it: restart etcd");
  }
  const sockets = listeningSockets(pid);
  if (process.hasOwnNetwork) block("listen-client-urls", OWN_NETWORK);
  remarks.push(...unexplained(read, sockets));
  return {
    ...read,
    flags,
    remarks,
    timeMs: Date.now(),
    unit: await unitOf(Number(pid)),
    process,
    startMs: lastStartOf({ data_dir: flags.get("data-dir") ?? "" }),
    sockets,
    variables,
  };
}

/** An unexpected socket means that kvd has misinterpreted the flags. */
function unexplained({ flags }: Configuration, sockets: readonly Address[]): readonly Remark[] {
  const defaults = { "listen-client-urls": DEFAULT_CLIENT_URL, "listen-peer-urls": "http://localhost:2380" };
  const ports = [...new Map([...Object.entries(defaults), ...flags])]
    .flatMap(([flag, urls]) => (flag.startsWith("listen-") ? urls.split(",") : []))
    .map((url) => addressOfUrl(url)?.port);
  return sockets
    .filter(({ port }) => !ports.includes(port) && !ports.includes(0))
    .map(({ port }) => ({
      flag: "port",
      value: `${port}`,
      verdict: "blocking",
      note: "etcd listens on this address, but no flag configures it",
    }));
}

function etcdAt(pid: string): EtcdProcess | undefined {
  const identity = identify(Number(pid));
  if (identity === undefined || !basename(wordsIn(pid, "cmdline")[0] ?? "").startsWith("etcd"))
    return undefined;
  const files = openFiles(pid);
  const [segment] = files.find(([, path]) => path.endsWith(".wal")) ?? [];
  if (segment === undefined || !files.some(([, path]) => path.endsWith(DATABASE))) return undefined;
  const hasOwnNetwork = readlinkSync(`/proc/${pid}/ns/net`) !== readlinkSync("/proc/self/ns/net");
  return { identity, hasOwnNetwork, ...ownerOfSegment(segment) };
}

/** Each descriptor's path in /proc, and its file as the process sees it. */
function openFiles(pid: string): readonly (readonly [descriptor: string, path: string])[] {
  return readdirSync(`/proc/${pid}/fd`)
    .map((name) => `/proc/${pid}/fd/${name}`)
    .map((descriptor) => [descriptor, orNothing(() => readlinkSync(descriptor)) ?? ""]);
}

/** Resolves the process's `path`, accessible here as `readable`, to a path on the host's mounts. */
function onHost(pid: string, path: string, readable: string): string | undefined {
  if (!existsSync(readable) || isSameFile(path, readable)) return path;
  const belowRoot = join(readlinkSync(`/proc/${pid}/root`), path);
  if (isSameFile(belowRoot, readable)) return belowRoot;
  const inner = mountsOf(pid).findLast(({ point }) => isWithin(path, point));
  // Container-local files and kubelet-created volumes are ephemeral.
  if (inner === undefined || inner.point === "/") return undefined;
  const onDevice = join(inner.root, relative(inner.point, path));
  return mountsOf("self")
    .filter(({ device, root }) => device === inner.device && isWithin(onDevice, root))
    .map(({ root, point }) => join(point, relative(root, onDevice)))
    .find((candidate) => isSameFile(candidate, readable) && !candidate.includes("/kubelet/pods/"));
}

/** Shortest mount point first. See proc_pid_mountinfo(5). */
function mountsOf(pid: string) {
  const unescaped = (text: string) =>
    text.replaceAll(/\\(\d{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8)));
  return linesOf(`/proc/${pid}/mountinfo`)
    .map(([, , device, root = "", point = ""]) => ({
      device,
      root: unescaped(root),
      point: unescaped(point),
    }))
    .sort((one, other) => one.point.length - other.point.length);
}

/** A process's TCP sockets or, with `others`, all other sockets in its network namespace. */
export function listeningSockets(pid: string, whose: "own" | "others" = "own"): readonly Address[] {
  const own = new Set(openFiles(pid).map(([, path]) => path));
  return ["tcp", "tcp6"]
    .flatMap((table) => orNothing(() => linesOf(`/proc/${pid}/net/${table}`)) ?? [])
    .filter((fields) => fields[3] === LISTENING && own.has(`socket:[${fields[9]}]`) === (whose === "own"))
    .map(([, local = ""]) => {
      const [hex = "", port = ""] = local.split(":");
      const bytes = endianness() === "LE" ? Buffer.from(hex, "hex").swap32() : Buffer.from(hex, "hex");
      const ipv6 = () =>
        new URL(`http://[${bytes.toString("hex").replaceAll(/.{4}(?!$)/g, "$&:")}]`).hostname.slice(1, -1);
      return { host: bytes.length === 4 ? bytes.join(".") : ipv6(), port: Number.parseInt(port, 16) };
    });
}

const isWithin = (path: string, directory: string): boolean => `${path}/`.startsWith(join(directory, "/"));
const wordsIn = (pid: string, file: string): string[] =>
  readFileSync(`/proc/${pid}/${file}`, "utf8").split("\0").slice(0, -1);
const linesOf = (path: string): string[][] =>
  readFileSync(path, "utf8")
    .trim()
    .split("\n")
    .map((line) => line.trim().split(/ +/));

function isSameFile(one: string, other: string): boolean {
  const [left, right] = [one, other].map((path) => orNothing(() => statSync(path, { bigint: true })));
  return left !== undefined && left.dev === right?.dev && left.ino === right.ino;
}

/** A process may exit at any time or belong to another user. */
function orNothing<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
