import { closeSync, existsSync, openSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs/minimal.js";
import { z } from "zod";
import { hinted, localError, ProgramError } from "../../../core/base/program-error.ts";
import { tryLock } from "../../../system/io/kernel/file-lock.ts";
import { BoltReader } from "../bolt/bolt-reader.ts";
import { openEtcdFile } from "../snapshot/etcd-file.ts";
import type { PlannedMember } from "./plan-file.ts";

// A stopped member has a database and a log. The database has the log's entries up to its raft index. etcd answers a write
// before it flushes the database, so after a kill the last acknowledged writes may be only in the logs.

/** What a machine tells the others about its member's data. */
export const OFFER = z.object({
  raftIndex: z.number(),
  /** The index of the last entry in its log. */
  logIndex: z.number(),
  wasKilled: z.boolean(),
});
export type Offer = z.infer<typeof OFFER>;

type Directories = Pick<PlannedMember, "data_dir" | "wal_dir">;

const SEGMENT = /^[0-9a-f]{16}-([0-9a-f]{16})\.wal$/;
const FRAME_HEADER_BYTES = 8;
/** A record of the log begins with its type, which is 2 for an entry. */
const ENTRY_RECORD = Buffer.of(0x08, 2);
/** Of a record's data, and of an entry's index. */
const THIRD_FIELD = 3;

export const databasePath = ({ data_dir }: Directories): string => join(data_dir, "member/snap/db");
export const logPath = ({ data_dir, wal_dir }: Directories): string =>
  wal_dir ?? join(data_dir, "member/wal");

/** Takes the lock that a running etcd holds, so etcd cannot start until the result is called. Undefined if etcd runs. */
export function lockDatabase(member: Directories): (() => void) | undefined {
  const path = databasePath(member);
  let descriptor: number;
  try {
    descriptor = openSync(path, "r");
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const advice = code === "ENOENT" ? "name this machine's configuration of etcd" : "run this as root";
    const error = localError("file", `cannot read etcd's file '${path}': ${code}; ${advice}`, cause);
    throw code === "ENOENT" ? hinted("etcdConfig", error) : error;
  }
  if (tryLock(descriptor)) return () => closeSync(descriptor);
  closeSync(descriptor);
  return undefined;
}

/** `memberIds` are those of the plan. Rejects with SnapshotFileError, and with a ProgramError for the file of another cluster. */
export async function offerOf(member: Directories, memberIds: readonly string[]): Promise<Offer> {
  const path = databasePath(member);
  const file = await openEtcdFile(path);
  try {
    const bolt = new BoltReader(file);
    const found = [...(bolt.bucket("members") ?? [])].map(({ key }) => key.toString());
    if (found.toSorted().join() !== memberIds.toSorted().join()) {
      const message = `'${path}' has other members than the plan, so it is another cluster's file, or the members have changed: start etcd, and make a new plan`;
      throw new ProgramError(message, { reason: "unsafe", code: "foreign" });
    }
    const index = [...(bolt.bucket("meta") ?? [])].find(({ key }) => key.toString() === "consistent_index");
    return {
      raftIndex: index?.value.length === 8 ? Number(index.value.readBigUInt64BE()) : 0,
      ...logFacts(logPath(member)),
    };
  } finally {
    await file.close();
  }
}

/** The member with the newest file; among equals the first. Throws a ProgramError if that file may lack an acknowledged write. */
export function newestOf(offers: ReadonlyMap<string, Offer>): string {
  const all = [...offers].map(([name, offer]) => ({ name, ...offer }));
  const newest = all.reduce((one, other) => (other.raftIndex > one.raftIndex ? other : one));
  const killed = all.filter(({ wasKilled }) => wasKilled).map(({ name }) => name);
  // An acknowledged entry is in the logs of a majority.
  const common = all.map(({ logIndex }) => logIndex).sort((a, b) => b - a)[Math.floor(all.length / 2)] ?? 0;
  if (killed.length === 0 || common <= newest.raftIndex) return newest.name;
  const message =
    `etcd was killed on ${killed.join(", ")}, and its logs reach index ${common}, but the newest file only ${newest.raftIndex}, ` +
    "so writes may be missing: start etcd on all machines, stop it with SIGTERM, and repeat the command";
  throw new ProgramError(message, { reason: "unsafe", code: "incomplete" });
}

function logFacts(directory: string): Omit<Offer, "raftIndex"> {
  const names = existsSync(directory) ? readdirSync(directory).sort() : [];
  const last = names.findLast((name) => SEGMENT.test(name));
  if (last === undefined) {
    const message = `'${directory}' has no log of etcd, so nothing shows that its data are complete: name this machine's configuration`;
    throw hinted("etcdConfig", new ProgramError(message, { reason: "unsafe", code: "incomplete" }));
  }
  const firstIndex = Number.parseInt(last.replace(SEGMENT, "$1"), 16);
  return {
    logIndex: lastIndexIn(readFileSync(join(directory, last))) ?? firstIndex - 1,
    // etcd keeps the next segment ready in such a file, and removes it when it stops in order.
    wasKilled: names.some((name) => name.endsWith(".tmp")),
  };
}

/** Each frame has the length of its record, and in the highest byte that of the padding. Zeros follow the last frame. */
function lastIndexIn(segment: Buffer): number | undefined {
  let index: number | undefined;
  for (let at = 0; at + FRAME_HEADER_BYTES <= segment.length; ) {
    const start = at + FRAME_HEADER_BYTES;
    const end = start + segment.readUInt32LE(at);
    if (end === start || end > segment.length) break;
    const record = segment.subarray(start, end);
    if (ENTRY_RECORD.equals(record.subarray(0, ENTRY_RECORD.length))) index = indexOf(record) ?? index;
    at = end + (segment.readUInt8(start - 1) & 7);
  }
  return index;
}

/** Undefined for a torn record. */
function indexOf(record: Uint8Array): number | undefined {
  const atThirdField = (message: Uint8Array): protobuf.Reader => {
    const reader = protobuf.Reader.create(message);
    for (let tag = reader.uint32(); tag >>> 3 !== THIRD_FIELD; tag = reader.uint32())
      reader.skipType(tag & 7);
    return reader;
  };
  try {
    return Number(atThirdField(atThirdField(record).bytes()).uint64().toString());
  } catch {
    return undefined;
  }
}
