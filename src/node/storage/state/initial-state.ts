import { concatBytes } from "../../../core/base/bytes.ts";
import {
  CLUSTER_0_2,
  CLUSTER_0_5,
  CLUSTER_0_12,
  hasRule,
  laterVersion,
} from "../../../core/base/cluster-version.ts";
import { BALLOT_ZERO, type NodeId, ROOT_GROUP, slot } from "../../../core/base/ids.ts";
import { inLineage } from "../../../core/base/lineage.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { hasSixteenDigits } from "../../../core/kv/operations/advance-revision.ts";
import { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import { ALL_SHARDS } from "../../../core/kv/shards/shard.ts";
import { FRESH_META } from "../../../core/kv/state.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import type { RowTable } from "../format/schema.ts";
import type { StoredRow } from "../format/snapshot-chunks.ts";
import type { SnapshotManifest, StateMark } from "../snapshot.ts";
import { SnapshotFileError } from "../snapshots/snapshot-file.ts";
import type { SnapshotSource } from "../snapshots/snapshot-source.ts";
import { ExpectedBackups } from "./expected-backups.ts";

/** A restored cluster skips revisions by its leader's clock (`firstUnusedAt`). Even with a wrong clock it skips this many. */
const SKIPPED_REVISIONS_MIN = 1_000_000;

/** A new cluster inherits neither the old one's requests nor its history of changes and deleted keys. */
export const PAST_TABLES: ReadonlySet<RowTable> = new Set([
  "executed",
  "events",
  "tombstones",
  "replaced",
  "side",
]);

/** The initial state of a new cluster. Its log starts at the state's watermark. */
export interface InitialState {
  readonly mark: StateMark;
  /** If several rows have the same key, the last one wins. */
  rows(): AsyncIterable<readonly StoredRow[]>;
}

export type SnapshotOrigin = Pick<SnapshotManifest, "hash"> & Partial<Pick<SnapshotManifest, "clusterId">>;

interface RestoredSource extends Pick<SnapshotSource, "rows"> {
  readonly manifest: Pick<SnapshotManifest, "hash" | "stateHash" | "machine">;
}

/** Whether the node is the only member, so that no other member can replace what it loses. */
export function isAlone({ members }: Membership, node: NodeId): boolean {
  return members.every(({ id }) => id === node);
}

/** An empty state. Its first slot is 1. */
export function emptyState(membership: Membership): InitialState {
  const counts = { eventRows: 0, tombstones: 0 };
  return {
    mark: { watermark: slot(1), digest: 0, stateHash: 0, membership, machine: FRESH_META, counts },
    async *rows() {},
  };
}

/**
 * A snapshot's keys, leases, principals, audit trail and monitored backups.
 * The state stands for slot 1, so that its log never looks like one
 * that reaches back to the beginning. The chain digest begins with the snapshot's hash, so that members
 * restored from different snapshots are told apart. All keys are in the root group. Throws SnapshotFileError for the snapshot
 * of one group among several.
 */
export function restoredState(source: RestoredSource, membership: Membership, crypto: Crypto): InitialState {
  const { hash, stateHash } = source.manifest;
  const { sharding: _, ...machine } = source.manifest.machine;
  refusePartial(source.manifest);
  const revision = machine.revision + SKIPPED_REVISIONS_MIN;
  // Only this version skips far enough. Another digest keeps out the members that an older release has restored without it.
  const [version, digestAt] = hasSixteenDigits(revision)
    ? ([CLUSTER_0_12, 4] as const)
    : ([CLUSTER_0_5, 0] as const);
  return {
    mark: {
      watermark: slot(2),
      digest: new DataView(hash.buffer, hash.byteOffset, hash.length).getUint32(digestAt),
      stateHash,
      membership,
      machine: {
        ...machine,
        revision,
        compacted: revision - 1,
        stampBallot: BALLOT_ZERO,
        // Members that 0.12.0 restores from the same snapshot must get the same state. The first batch raises the version.
        clusterVersion: laterVersion(version, machine.clusterVersion),
        // Snapshots from 0.2.0 have no timestamps. The first batch sets them.
        wall: machine.wall ?? { sinceMs: 1, lastMs: 1 },
        mustSkip: true,
      },
      counts: { eventRows: 0, tombstones: 0 },
    },
    async *rows() {
      const backups = new ExpectedBackups();
      for await (const rows of source.rows()) {
        for (const row of rows) backups.note(row);
        yield rows.filter(({ table }) => !PAST_TABLES.has(table));
      }
      // Another member may restore an older snapshot with an older release, and must get the same state.
      if (hasRule(machine.clusterVersion, "expected-backups"))
        yield backups.rows(crypto, machine.clusterVersion ?? CLUSTER_0_2);
    },
  };
}

/** Throws SnapshotFileError unless the snapshot has every key of its cluster. */
export function refusePartial({ machine: { sharding } }: Pick<StateMark, "machine">): void {
  const { map, held } = new OwnedShards(ROOT_GROUP, sharding);
  // Only the root group has a map.
  if (sharding === undefined || (map.epoch > 0 && held.every(({ shards }) => shards === ALL_SHARDS))) return;
  const message =
    "the snapshot has only one group of a sharded cluster, so keys are missing; make another with kvadm snapshot save";
  throw new SnapshotFileError("other_format", message);
}

/**
 * The id of a restored cluster. It depends on both the cluster file and the snapshot, so it differs from the id of the snapshot's
 * cluster, and from that of a new cluster with the same file. An etcd snapshot names no cluster, and begins a new lineage.
 */
export function restoredClusterId(
  crypto: Pick<Crypto, "sha256">,
  clusterId: Uint8Array,
  snapshot: SnapshotOrigin,
): Uint8Array {
  const id = crypto.sha256(concatBytes([clusterId, snapshot.hash]));
  return inLineage(id, snapshot.clusterId ?? id);
}
