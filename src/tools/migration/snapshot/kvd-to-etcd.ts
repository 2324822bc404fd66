import { ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Job } from "../../../core/base/job.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { decodeShape } from "../../../core/base/shape.ts";
import { AUDIT_ENTRY, type AuditEntry } from "../../../core/kv/audit/entry.ts";
import type { AuditRow } from "../../../core/kv/audit/trail.ts";
import { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import type { Row } from "../../../core/kv/slot-effects.ts";
import type { MachineMeta, PrincipalRow, ReplacedRow } from "../../../core/kv/state.ts";
import type { RowTable } from "../../../node/storage/format/schema.ts";
import { visibleKey, visibleRow } from "../../../node/storage/format/visible-row.ts";
import type { StoredStream } from "../../../node/storage/offline/stored-stream.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { damaged } from "../../../node/storage/snapshots/snapshot-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { type Buckets, type NewRow, newRow } from "../bolt/bolt-writer.ts";
import { authBuckets } from "./auth-buckets.ts";
import { COMPACTION_ROWS, revisionKey } from "./buckets.ts";
import { type EtcdAccess, etcdAccessOf } from "./etcd-access.ts";
import { KeyBucket } from "./key-bucket.ts";
import { LeaseBucket } from "./lease-bucket.ts";
import { type RowPage, rowPages } from "./row-pages.ts";
import type { ScratchFile } from "./scratch-file.ts";
import { Stage } from "./stage.ts";

const TABLES: readonly RowTable[] = [
  "keys",
  "events",
  "replaced",
  "leases",
  "expiries",
  "principals",
  "audit",
];

/** etcd's tools expect these, and fill them when they restore the file. */
const EMPTY_BUCKETS = { alarm: [], cluster: [], members: [], members_removed: [] };

/** Throws a ProgramError if the snapshot cannot be represented in etcd's format. */
export function refuseSharded({ machine }: SnapshotManifest): void {
  if (new OwnedShards(ROOT_GROUP, machine.sharding).isWhole) return;
  const message =
    "an etcd snapshot has a single revision sequence, but this cluster has one per shard group; save a kvd snapshot with kvadm snapshot save";
  throw new ProgramError(message, { reason: "refused", code: "sharded" });
}

/**
 * Converts a snapshot that has passed `refuseSharded`. The buckets are valid while the stream and the scratch file are open. The
 * scratch file gets the keys, but no values. Rejects with SnapshotFileError.
 */
export async function etcdBuckets(
  stream: StoredStream,
  scratch: ScratchFile,
  job: Job,
): Promise<{ readonly buckets: Buckets; readonly access: EtcdAccess }> {
  const { machine, bytes } = stream.manifest;
  const keys = new KeyBucket(stream, scratch, job.signal);
  const leases = new LeaseBucket(machine.timeMs);
  const principals: PrincipalRow[] = [];
  const trail = new Map<number, readonly AuditEntry[]>();
  const stage = new Stage(job, "indexed", bytes);
  try {
    for (const page of rowPages(stream, [{ start: 0, end: bytes }])) {
      for (const row of rowsOf(page, machine)) {
        if (row.table === "principals") principals.push(row);
        else if (row.table === "audit") trail.set(row.id, entriesIn(row));
        else if (row.table === "leases" || row.table === "expiries") leases.add(row);
        else if (row.table === "keys" || row.table === "events" || row.table === "replaced")
          keys.add(row, page);
      }
      await keys.spill();
      await stage.advance(page.end - page.start);
    }
  } catch (error) {
    throw error instanceof LayoutError ? damaged(error.message) : error;
  }
  job.onProgress(undefined, "the keys are being sorted");
  await keys.finish((key, leaseId) => leases.newLeaseOf(key, leaseId));
  const access = etcdAccessOf(principals, [...trail.values()].flat());
  const buckets = {
    ...EMPTY_BUCKETS,
    ...authBuckets(access.auth),
    key: keys,
    lease: leases,
    meta: { [Symbol.iterator]: () => metaRows(keys) },
  };
  return { buckets, access };
}

/** Empty for the audit trail's settings row and for deleted rows. */
function entriesIn({ id, body }: AuditRow): readonly AuditEntry[] {
  const entry = id > 0 && body ? decodeShape(AUDIT_ENTRY, body) : "";
  return typeof entry === "string" ? [] : [entry];
}

/** The writer reads this bucket after `key`. */
function* metaRows({ compacted }: KeyBucket): Generator<NewRow> {
  if (compacted > 0)
    for (const name of COMPACTION_ROWS) yield newRow(Buffer.from(name), revisionKey(compacted));
}

/** The keys and values are views into the page. Throws LayoutError. */
function rowsOf(page: RowPage, machine: MachineMeta): (Row | ReplacedRow)[] {
  const crypto = new SystemCrypto();
  const rows: (Row | ReplacedRow)[] = [];
  for (const stored of page.rows) {
    // Only compacted changes are ever removed, and those do no harm.
    if (!TABLES.includes(stored.table) || (stored.table === "events" && stored.value === undefined)) continue;
    const row = visibleRow(crypto, machine, stored);
    rows.push(row);
    const held = stored.holdsKey && row.table === "events" ? row.events[0] : undefined;
    if (held !== undefined)
      rows.push(visibleKey(machine, { table: "keys", key: held.key, record: held.record }));
  }
  return rows;
}
