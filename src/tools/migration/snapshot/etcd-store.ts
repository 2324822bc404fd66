import { createHash } from "node:crypto";
import type { Job } from "../../../core/base/job.ts";
import { TTL_MS_MAX } from "../../../core/base/limits.ts";
import { ROOT } from "../../../core/kv/access/principal.ts";
import { leaseIdsOf, showEtcdLeaseId, wideIdOf } from "../../../core/kv/lease-id.ts";
import type { Lease, PrincipalRow } from "../../../core/kv/state.ts";
import { damaged, SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import { type AuthStore, rowsOfAuthStore } from "../../../system/etcd-protocol/auth-store.ts";
import type { StoredLease } from "../../../system/etcd-protocol/messages.generated.ts";
import { BoltReader, type FoundRow, type ReadableFile } from "../bolt/bolt-reader.ts";
import { Census } from "../census.ts";
import { readAuthBuckets } from "./auth-buckets.ts";
import { COMPACTION_ROWS, decodeRow, readRevisionKey } from "./buckets.ts";
import { type EtcdFile, verifiedHash } from "./etcd-file.ts";
import { EtcdKeys } from "./etcd-keys.ts";
import type { LogEntry } from "./etcd-log.ts";
import { replayed } from "./log-replay.ts";
import type { ScratchFile } from "./scratch-file.ts";

/** The contents of an etcd file. Valid while the file and the scratch file are open. */
export interface EtcdStore {
  readonly file: EtcdFile;
  /** Covers the file, excluding its trailing hash, and the entries that follow it. */
  readonly hash: Buffer;
  readonly hasHash: boolean;
  /** The last etcd log entry applied to the file, or 0 if kvd wrote the file. */
  readonly raftIndex: number;
  /** The revision of etcd's last compaction. */
  readonly floor: number;
  readonly keys: EtcdKeys;
  /** Their times are relative to 0, as in a cluster whose clock has not started. */
  readonly leases: ReadonlyMap<number, Lease>;
  readonly auth: AuthStore;
  readonly principals: readonly PrincipalRow[];
  readonly census: Census;
}

/**
 * Reads and checks the whole file, and applies the `entries` of etcd's log that follow it. Rejects with SnapshotFileError, and
 * with a ProgramError if it has far too many leases, or if an entry cannot be applied.
 */
export async function readEtcdStore(
  file: EtcdFile,
  scratch: ScratchFile,
  job: Job,
  entries: readonly LogEntry[] = [],
): Promise<EtcdStore> {
  let hash = await verifiedHash(file, job);
  for (const { request } of entries) hash = createHash("sha256").update(hash).update(request).digest();
  const bolt = new BoltReader(file);
  const [meta, changes] = [bolt.bucket("meta"), bolt.bucket("key")];
  if (meta === undefined || changes === undefined)
    throw new SnapshotFileError(
      "not_a_snapshot",
      "this is a bbolt file without etcd's buckets: specify an etcd snapshot",
    );
  const { floor, raftIndex } = readMeta(meta);
  const census = new Census();
  const auth = readAuthBuckets(bolt);
  const later = replayed(
    {
      changes: bolt.bucket("key") ?? [],
      floor,
      leases: storedLeases(bolt.bucket("lease") ?? []),
      auth,
      hasAlarm: [...(bolt.bucket("alarm") ?? [])].length > 0,
    },
    entries,
  );
  const leases = leasesOf(later.leases, census);
  const whole = extended(file, changes, later.rows);
  const keys = new EtcdKeys(whole.file, scratch, job);
  await keys.read(whole.rows, floor);
  let orphans = 0;
  for await (const item of keys.current("checked")) {
    const isOrphan = item.lease !== 0n && !census.keysOfLease.has(item.lease);
    if (isOrphan) orphans++;
    census.addKey(isOrphan ? { ...item, lease: 0n } : item);
  }
  if (orphans > 0)
    job.onNote(`${orphans} keys refer to a lease that is not in the file; as in etcd, they never expire`);
  const principals = rowsOfAuthStore(auth, (name, reason) => census.addMisfit(Buffer.from(name), reason));
  noteEmptyPermissions(auth, job);
  return { file, hash, hasHash: bolt.hasHash, raftIndex, floor, keys, leases, auth, principals, census };
}

/** Why the first admin of an encrypted cluster cannot have this id. */
export function firstAdminConflict({ users }: AuthStore, id: string): string | undefined {
  if (!users.some(({ name, roles }) => name === id && !roles.includes(ROOT))) return undefined;
  return (
    `kvadm cluster new names its own admin "${id}", and etcd's user of that name would get all permissions; ` +
    "create the node files with kvadm migrate plan, which chooses another name, or rename the user in etcd"
  );
}

function noteEmptyPermissions(auth: AuthStore, job: Job): void {
  for (const { name, permissions } of auth.roles)
    if (permissions.some(({ key }) => key.length === 0))
      job.onNote(
        `the role ${JSON.stringify(name)} has a permission with an empty key, which grants nothing and is not migrated`,
      );
}

/** Describes each CORRUPT alarm. Every member's file has the alarms of the whole cluster. */
export function corruptionsIn(file: ReadableFile): readonly string[] {
  return [...(new BoltReader(file).bucket("alarm") ?? [])].flatMap(({ key, offset }) => {
    const { alarm, memberID } = decodeRow("AlarmMember", { value: key, offset });
    if (alarm !== "CORRUPT") return [];
    const member = memberID === 0n ? "an unidentified member" : `the member ${memberID.toString(16)}`;
    return `etcd has raised a CORRUPT alarm for ${member}, whose keys differ from the others'`;
  });
}

function readMeta(rows: Iterable<FoundRow>): Pick<EtcdStore, "floor" | "raftIndex"> {
  let [floor, raftIndex] = [0, 0];
  for (const { key, value } of rows) {
    const name = key.toString();
    if (COMPACTION_ROWS.some((row) => row === name)) floor = Math.max(floor, readRevisionKey(value).revision);
    if (name === "consistent_index" && value.length === 8) raftIndex = Number(value.readBigUInt64BE());
  }
  return { floor, raftIndex };
}

/** The file and its rows, as if the `later` rows were appended to it. */
function extended(file: ReadableFile, rows: Iterable<FoundRow>, later: readonly Omit<FoundRow, "offset">[]) {
  const more = Buffer.concat(later.map(({ value }) => value));
  const read = (offset: number, length: number): Buffer =>
    offset < file.bytes ? file.read(offset, length) : more.subarray(offset - file.bytes).subarray(0, length);
  function* all(): Generator<FoundRow> {
    yield* rows;
    let offset = file.bytes;
    for (const row of later) {
      yield { ...row, offset };
      offset += row.value.length;
    }
  }
  return { file: { bytes: file.bytes + more.length, read }, rows: all() };
}

function storedLeases(rows: Iterable<FoundRow>): readonly StoredLease[] {
  const census = new Census();
  return Array.from(rows, (row) => {
    const lease = decodeRow("StoredLease", row);
    if (lease.ID === 0n) throw damaged(`the lease at byte ${row.offset} has no id`);
    // Bounds memory use.
    census.addLease(lease.ID);
    return lease;
  });
}

function leasesOf(stored: readonly StoredLease[], census: Census): EtcdStore["leases"] {
  const leases = new Map<number, Lease>();
  for (const { ID, TTL, RemainingTTL } of stored) {
    const ids = leaseIdsOf(ID);
    if (leases.has(ids.leaseId))
      census.addMisfit(
        Buffer.from(showEtcdLeaseId(ID)),
        `this lease and another would both be kvd's lease ${ids.leaseId}`,
      );
    census.addLease(ID);
    leases.set(ids.leaseId, { ttlMs: msOf(TTL), expiresMs: msOf(RemainingTTL || TTL), ...wideIdOf(ids) });
  }
  return leases;
}

function msOf(seconds: number): number {
  return Math.min(Math.max(seconds, 1) * 1000, TTL_MS_MAX);
}
