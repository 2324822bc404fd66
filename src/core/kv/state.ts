import type { ClusterVersion } from "../base/cluster-version.ts";
import { BALLOT_ZERO, type Ballot } from "../base/ids.ts";
import type { LeaderPolicy } from "../base/leader-policy.ts";
import type { Principal } from "./access/principal.ts";
import type { Clearing } from "./clearings.ts";
import type { ChangeRecord } from "./history/change-record.ts";
import type { KeyHead, KeyInterval, KeyRecord, ListedHead } from "./key-record.ts";

/** A lease. It expires at cluster time `expiresMs`, and each keep-alive renews it for `ttlMs`. */
export interface Lease {
  readonly ttlMs: number;
  /** 0 for a revoked lease whose last keys are still to be deleted. */
  readonly expiresMs: number;
  /** The principal that granted it, if that principal has a prefix. */
  readonly owner?: string;
  /** As in `LeaseIds`. Duplicated in its keys' records, which outlive the lease in the history. */
  readonly wideLeaseId?: string;
}

/** When a key expires: at a point in cluster time, or with its lease. */
export type Expiry =
  { readonly kind: "ttl"; readonly expiresMs: number } | { readonly kind: "lease"; readonly leaseId: number };

/** A row that operations can modify. */
export type StateRow = KeyRow | LeaseRow | ExpiryRow | PrincipalRow | TombstoneRow | EventRow;

/** A key's state after its latest change. */
export interface KeyRow {
  readonly table: "keys";
  readonly key: Uint8Array;
  /** Undefined if the key was deleted. */
  readonly record: KeyRecord | undefined;
  /** Set if the key was added or removed by a shard move, which leaves no history. */
  readonly isMoved?: true;
  /** The record as it arrived, even if a later request in the slot changed it. */
  readonly arrived?: KeyRecord | undefined;
}

/** The record that a key's oldest retained change replaced. Each node keeps these rows by itself, as it trims its history. */
export interface ReplacedRow {
  readonly table: "replaced";
  readonly key: Uint8Array;
  readonly record: KeyRecord | undefined;
}

export interface LeaseRow {
  readonly table: "leases";
  readonly id: number;
  readonly lease: Lease | undefined;
}

/** One row per expiring key. */
export interface ExpiryRow {
  readonly table: "expiries";
  readonly key: Uint8Array;
  readonly expiry: Expiry | undefined;
}

export interface PrincipalRow {
  readonly table: "principals";
  readonly id: string;
  readonly principal: Principal | undefined;
}

/** One row per deleted key, kept until the delete is compacted. */
export interface TombstoneRow {
  readonly table: "tombstones";
  readonly key: Uint8Array;
  /** The deletion revision, or undefined if the key was recreated. */
  readonly revision: number | undefined;
}

/** Consecutive changes of one slot. Rows are immutable and ordered by (revision, part). */
export interface EventRow {
  readonly table: "events";
  /** The revision of the row's last change. */
  readonly revision: number;
  /** The row's zero-based index within its slot. */
  readonly part: number;
  /** Non-empty, in execution order. */
  readonly events: readonly ChangeRecord[];
  /** The cached result of `encodeEvents`, if any. Each read of `events` then decodes it. */
  readonly encoded?: Uint8Array;
}

/** State machine metadata. Written on every flush. */
export interface MachineMeta {
  readonly revision: number;
  readonly timeMs: number;
  /** The highest ballot at which any batch so far was stamped. */
  readonly stampBallot: Ballot;
  /** The number of keys. */
  readonly keyCount: number;
  /** The number of keys that expire. */
  readonly expiryCount: number;
  readonly leaseCount: number;
  /** The highest lease id assigned so far. Ids are never reused. */
  readonly lastLeaseId: number;
  /** Number of rows in the principals table. */
  readonly principalCount: number;
  /** Set if one of these rows is etcd's `AuthRevision`. */
  readonly hasAuthRevision?: true;
  /** The highest compacted revision, or 0 if nothing is compacted. */
  readonly compacted: number;
  /** Leader lease duration in ms; 0 if disabled. */
  readonly leaderLeaseMs: number;
  /** The encoded `OwnedShards`; absent in a cluster that was never sharded. */
  readonly sharding?: Uint8Array;
  /** Absent in a state from before 0.3.0. */
  readonly clusterVersion?: ClusterVersion;
  /** etcd API clients may not read below this revision; absent while it is 0. */
  readonly floor?: number;
  /** Absent until the first batch after the upgrade, when changes start to carry a timestamp and an author. */
  readonly wall?: WallSpan;
  /** The encoded `Authors`; absent until a principal has changed a key. */
  readonly authors?: Uint8Array;
  /** Set in a restored cluster until its first batch has skipped the revisions that the lost one may have used. */
  readonly mustSkip?: true;
  /** Unfinished range deletes, oldest first. Absent if there are none. */
  readonly clearings?: readonly Clearing[];
  /** Absent for the default policy. */
  readonly leaderPolicy?: LeaderPolicy;
}

/** The principal count reported to operators. */
export function shownPrincipals({ principalCount, hasAuthRevision }: MachineMeta): number {
  return principalCount - (hasAuthRevision ? 1 : 0);
}

/** The wall-clock range covered by the history, in Unix milliseconds. */
export interface WallSpan {
  /** Before this time, the history is either compacted or cannot be looked up by time. */
  readonly sinceMs: number;
  /** The latest time of any batch. No later change gets an earlier time, unless the time is reset. */
  readonly lastMs: number;
}

/** The initial metadata. */
export const FRESH_META: MachineMeta = {
  revision: 0,
  timeMs: 0,
  stampBallot: BALLOT_ZERO,
  keyCount: 0,
  expiryCount: 0,
  leaseCount: 0,
  lastLeaseId: 0,
  principalCount: 0,
  compacted: 0,
  leaderLeaseMs: 0,
};

/** The stored lease and key expiry rows. They can be iterated only once. */
export interface ExpiryRows {
  leases(): Iterable<{ readonly id: number; readonly lease: Lease }>;
  expiries(): Iterable<{ readonly key: Uint8Array; readonly expiry: Expiry }>;
}

/** The keys as of some slot. The returned arrays must not be changed. */
export interface StateReader {
  /** `hash` is the precomputed `keyHash`, if available. */
  get(key: Uint8Array, hash?: number): KeyRecord | undefined;
  /** Yields the keys in [start, end) in order; an undefined `end` is unbounded. Consume it within the iteration. */
  range(start: Uint8Array, end: Uint8Array | undefined): Iterable<readonly [Uint8Array, KeyRecord]>;
}

/**
 * The retained changes, as of the same slot as the keys. Changes at or below `compacted` may still be present, because
 * nodes remove them asynchronously.
 */
export interface ChangeReader {
  /** Like `get`, but does not read a large value. */
  head(key: Uint8Array, hash?: number): KeyHead | undefined;
  /** Like `range`, but does not fetch values stored out of line. */
  heads(start: Uint8Array, end: Uint8Array | undefined): Iterable<readonly [Uint8Array, ListedHead]>;
  /** A key's earlier records that are stored outside the history rows, distinguished by `modRevision`. */
  replaced(key: Uint8Array): Iterable<KeyRecord>;
  /** The record replaced by a recent change, if it still exists as a shadowed key row. */
  hiddenBy?(change: ChangeRecord): KeyRecord | undefined;
  /** The revision at which a key was deleted, or undefined if it is no longer known. */
  tombstone(key: Uint8Array): number | undefined;
  /** The tombstones in [start, end), ascending. Consume them within the iteration. */
  tombstones(start: Uint8Array, end: Uint8Array | undefined): Iterable<readonly [Uint8Array, number]>;
  /**
   * `heads` merged with `tombstones`, and `range` merged with them. Implemented by readers whose separate iterators can
   * be slow to advance. Call them through `known-keys.ts`.
   */
  knownHeads?(start: Uint8Array, end: Uint8Array | undefined): KnownKeys<ListedHead>;
  knownRecords?(start: Uint8Array, end: Uint8Array | undefined): KnownKeys<KeyRecord>;
  /** The size of a key's value, or slightly more. It does not allocate or verify the value. */
  valueBytes?(key: Uint8Array): number;
  /** The same for each key in [start, end). Damage can hide a key, so use it only for estimates. */
  valueSizes?(start: Uint8Array, end: Uint8Array | undefined): Iterable<readonly [Uint8Array, number]>;
  /** Counts the first keys of an interval on disk, without reading them. */
  countStored?(interval: KeyInterval, keysMax: number): StoredCount | undefined;
  /** Rows of revision `from` and later, ascending. Those of `from` below `part` may be left out. Consume it within the iteration. */
  eventRows(from: number, part?: number): Iterable<EventRow>;
  /**
   * The body of the first such row, for a lookup of one change. The next read overwrites it. The row is verified, but damage
   * may have hidden an earlier one, so only `eventRows` proves that a change is absent.
   */
  peekEventRow?(from: number, part: number): Uint8Array | undefined;
}

export interface Counted {
  readonly keys: number;
  /** The first key not scanned, or undefined at the end of the interval. */
  readonly nextKey: Uint8Array | undefined;
}

/** A count as of the last flushed revision. */
export interface StoredCount extends Counted {
  readonly revision: number;
}

/**
 * Like `range` and `heads`, but a key whose delete is not on disk yet is also yielded, with 0. This bounds the time per
 * item, regardless of how many keys were recently deleted.
 */
export interface Scanner {
  scanRecords(start: Uint8Array, end: Uint8Array | undefined): KnownKeys<KeyRecord>;
  scanHeads(start: Uint8Array, end: Uint8Array | undefined): KnownKeys<ListedHead>;
  /**
   * Counts the keys in an initial segment of the interval without visiting each one. The segment has at most `rowsMax`
   * rows on disk and as many in memory, so its end varies between nodes. Undefined if storage cannot count.
   */
  countFirst(interval: KeyInterval, rowsMax: number): Counted | undefined;
}

/** Keys in ascending order. Deleted keys carry their deletion revision, or 0 if unknown. */
export type KnownKeys<Content> = Iterable<readonly [Uint8Array, Content | number]>;

/** The keys and their changes. */
export type AppliedState = StateReader & ChangeReader;
