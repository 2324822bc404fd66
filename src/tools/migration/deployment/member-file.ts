import { closeSync, existsSync, openSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { hinted, localError, ProgramError } from "../../../core/base/program-error.ts";
import { closing } from "../../../system/files/descriptors.ts";
import { tryLock } from "../../../system/io/kernel/file-lock.ts";
import { BoltReader, type ReadableFile } from "../bolt/bolt-reader.ts";
import { openEtcdFile } from "../snapshot/etcd-file.ts";
import { entriesAbove, type LogEntry, ownerOfLog, segmentsIn } from "../snapshot/etcd-log.ts";
import { corruptionsIn } from "../snapshot/etcd-store.ts";
import type { Plan, PlannedMember } from "./plan-file.ts";

// A stopped member has a database and a log. The database has the log's entries up to its raft index. An acknowledged write
// is in the logs of a majority, and so in the log that would win an election. The migration therefore takes the newest database,
// and from that log the further entries up to the last index that a majority has. How etcd stopped does not matter.

/** A summary of the local member's data, sent to the other machines. */
export const OFFER = z.object({
  raftIndex: z.number(),
  /** The position of the last entry in its log. The term is 0 if the database has that entry. */
  logIndex: z.number(),
  logTerm: z.number().default(0),
});
export type Offer = z.infer<typeof OFFER>;

const ENTRIES = z.array(z.tuple([z.number(), z.number(), z.string()]));
/** Enough for the first two records of a segment. */
const LOG_START_BYTES = 512;

type Directories = Pick<PlannedMember, "data_dir" | "wal_dir">;

/** The data source of a migration. */
export interface Choice {
  /** The member with the newest database, and the one with the best log. Ties go to the first. */
  readonly file: string;
  readonly log: string;
  /** The entries to apply are those above `raftIndex`, up to `lastIndex`. */
  readonly raftIndex: number;
  readonly lastIndex: number;
}

export const databasePath = ({ data_dir }: Directories): string => join(data_dir, "member/snap/db");
export const logPath = ({ data_dir, wal_dir }: Directories): string =>
  wal_dir ?? join(data_dir, "member/wal");

/** Acquires etcd's file lock. Undefined if etcd is running. */
export function lockDatabase(member: Directories): Disposable | undefined {
  const path = databasePath(member);
  let descriptor: number;
  try {
    descriptor = openSync(path, "r");
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const advice = code === "ENOENT" ? "specify this machine's etcd configuration" : "run this as root";
    const error = localError("file", `cannot read etcd's file '${path}': ${code}; ${advice}`, cause);
    throw code === "ENOENT" ? hinted("etcdConfig", error) : error;
  }
  if (tryLock(descriptor)) return closing(descriptor);
  closeSync(descriptor);
  return undefined;
}

/** Whether the member's data is on this machine and no etcd has it open. */
export function isStopped(member: Directories): boolean {
  using lock = existsSync(databasePath(member)) ? lockDatabase(member) : undefined;
  return lock !== undefined;
}

/**
 * This timestamp changes whenever etcd starts, because it checks that the directory is writable. Its log would not
 * reveal a follower restart. In ms since the epoch; undefined if the directory does not exist.
 */
export const lastStartOf = ({ data_dir }: Directories): number | undefined =>
  statSync(join(data_dir, "member"), { throwIfNoEntry: false })?.mtimeMs;

export type LogOwner = ReturnType<typeof ownerOfLog>;

/** Throws SnapshotFileError. */
export function ownerOfSegment(path: string): LogOwner {
  using segment = closing(openSync(path, "r"));
  const start = Buffer.alloc(LOG_START_BYTES);
  readSync(segment.fd, start);
  return ownerOfLog(start);
}

/** The etcd member ID of a member in the plan. */
export function etcdIdOf(
  plan: Pick<Plan, "members" | "etcd_member_ids">,
  { name }: PlannedMember,
): string | undefined {
  return plan.etcd_member_ids[plan.members.findIndex((one) => one.name === name)];
}

/** The ids in a file's member list. Before 3.5.26, etcd leaves former members there after a restore. */
export function listedIds(file: ReadableFile, bucket = "members"): readonly string[] {
  return Array.from(new BoltReader(file).bucket(bucket) ?? [], ({ key }) => key.toString());
}

/** All nodes are restored from a single file, which could be the corrupt one. */
export function corruptionProblems(file: ReadableFile): readonly string[] {
  return corruptionsIn(file).map(
    (alarm) =>
      `${alarm}: while etcd runs, replace the member that differs in etcdctl endpoint hashkv --cluster; ` +
      "then run etcdctl alarm disarm, and create a new plan",
  );
}

/** Verifies that the log belongs to the member, and that `file` has the planned members and no CORRUPT alarm. */
export function demandPlanned(plan: Plan, member: PlannedMember, file: ReadableFile): void {
  const [corruption] = corruptionProblems(file);
  if (corruption !== undefined) throw new ProgramError(corruption, { reason: "unsafe", code: "corrupt" });
  const segment = segmentsIn(logPath(member)).at(-1);
  if (segment === undefined) {
    const message = `'${logPath(member)}' has no etcd log, so kvd cannot verify that its data is complete: specify this machine's configuration`;
    throw hinted("etcdConfig", new ProgramError(message, { reason: "unsafe", code: "incomplete" }));
  }
  const { etcd_member_ids: ids, etcd_former_ids: former = [] } = plan;
  const hasChanged =
    listedIds(file).some((id) => !ids.includes(id) && !former.includes(id)) ||
    listedIds(file, "members_removed").some((id) => ids.includes(id));
  if (ownerOfSegment(segment).member === etcdIdOf(plan, member) && !hasChanged) return;
  const message = `'${databasePath(member)}' lists different members than the plan, so it is another cluster's file or the members have changed: create a new plan while etcd runs`;
  throw new ProgramError(message, { reason: "unsafe", code: "foreign" });
}

/** Also returns the entries that the member's database lacks, for `entriesOf`. Rejects with SnapshotFileError or a ProgramError. */
export async function offerOf(
  plan: Plan,
  member: PlannedMember,
): Promise<{ readonly offer: Offer; readonly log: Buffer }> {
  await using file = await openEtcdFile(databasePath(member));
  demandPlanned(plan, member, file);
  const raftIndex = raftIndexOf(file);
  const entries = entriesAbove(raftIndex, logPath(member));
  const { index: logIndex = raftIndex, term: logTerm = 0 } = entries.at(-1) ?? {};
  const rows = entries.map(({ index, term, request }) => [index, term, request.toString("base64")]);
  return { offer: { raftIndex, logIndex, logTerm }, log: Buffer.from(JSON.stringify(rows)) };
}

export function raftIndexOf(file: ReadableFile): number {
  const meta = [...(new BoltReader(file).bucket("meta") ?? [])];
  const index = meta.find(({ key }) => key.toString() === "consistent_index")?.value;
  return index?.length === 8 ? Number(index.readBigUInt64BE()) : 0;
}

export function choiceOf(offers: ReadonlyMap<string, Offer>): Choice {
  const all = [...offers].map(([name, offer]) => ({ name, ...offer }));
  const newest = all.reduce((one, other) => (other.raftIndex > one.raftIndex ? other : one));
  const best = all.reduce((one, other) =>
    (other.logTerm - one.logTerm || other.logIndex - one.logIndex) > 0 ? other : one,
  );
  const common = all.map(({ logIndex }) => logIndex).sort((a, b) => b - a)[Math.floor(all.length / 2)] ?? 0;
  return {
    file: newest.name,
    log: best.name,
    raftIndex: newest.raftIndex,
    lastIndex: Math.min(common, best.logIndex),
  };
}

/** The chosen entries of a log from `offerOf`. Throws a ProgramError if it lacks one. */
export function entriesOf(log: Buffer, { log: name, raftIndex, lastIndex }: Choice): readonly LogEntry[] {
  const entries = ENTRIES.parse(JSON.parse(log.toString()))
    .filter(([index]) => index > raftIndex && index <= lastIndex)
    .map(([index, term, request]) => ({ index, term, request: Buffer.from(request, "base64") }));
  if (entries.length >= lastIndex - raftIndex) return entries;
  const message =
    `etcd's logs reach index ${lastIndex}, but the newest file only ${raftIndex}, and the log of ${name} lacks some entries in between, ` +
    "so writes may be missing: start etcd on all machines, and repeat kvadm migrate run with --wait; " +
    "if a member does not start, its data is damaged: replace it, or restore etcd from a snapshot, and create a new plan";
  throw new ProgramError(message, { reason: "unsafe", code: "incomplete" });
}
