import type { LogTailBounds } from "../../../core/paxos/log/log-tail.ts";
import type { MovedMember } from "./roster.ts";

export interface NodeOptions {
  /** Reported by `status`. */
  readonly version: string;
  /** How much history is retained while this node is the leader. */
  readonly history: HistoryWindow;
  readonly space: SpaceLimits;
  /** How much of the log is kept for lagging members. */
  readonly tail: LogTailBounds;
  /** See `ReplicaOptions`. */
  readonly windowSlots?: number;
  /** How long a shared vote may delay reads, however near the members are. The simulator raises it to share more votes. */
  readonly sharedVoteDelayMs?: number | undefined;
  readonly snapshotPeriod: SnapshotPeriod;
  /** The memory for the results that are stored for retries; RESULTS_BYTES_MAX by default. */
  readonly resultsBytesMax?: number;
  /** The same for leases and expiring keys; EXPIRIES_BYTES_MAX by default. */
  readonly expiriesBytesMax?: number;
  /** WASTE by default. */
  readonly waste?: WasteBounds;
  /** The failure detection timeout for members. Defaults to ELECTION_TIMEOUT_MS. */
  readonly electionTimeoutMs?: number | undefined;
  /** The maximum age of an encrypted link; a day by default. */
  readonly linkAgeMsMax?: number;
  /** Members whose address differs from the one in the log. */
  readonly moved?: readonly MovedMember[];
  /** The settings that should match on all members, as reported by `status`. */
  readonly settings?: ReadonlyMap<string, string>;
  /** The address advertised to etcd clients, if the etcd listener is enabled. */
  readonly doorUrl?: string | undefined;
}

/** Thresholds for reclaiming unused disk space automatically. */
export interface WasteBounds {
  /** Smaller amounts are not worth defragmenting. A member keeps a snapshot up to this size, although it could fetch one. */
  readonly bytesMin: number;
  /** Space that was freed more recently than this is likely to be reused. */
  readonly afterMs: number;
}

export const WASTE: WasteBounds = { bytesMin: 16 * 1024 * 1024, afterMs: 30_000 };

/** A snapshot is replaced when the data applied since then reaches either limit. */
export interface SnapshotPeriod {
  readonly slots: number;
  /** The total size of the applied values. */
  readonly bytes: number;
}

/** How long changes are kept: until they are older than `ageMs`, or more than `revisions` newer ones exist. */
export interface HistoryWindow {
  /** In cluster time. */
  readonly ageMs: number;
  readonly revisions: number;
  /** Whether the age limit also applies to changes that no etcd client has compacted. */
  readonly compactsForEtcd?: boolean;
}

export interface SpaceLimits {
  /** The disk reserve in bytes. Defaults to 5% of the disk plus space for a flush, at most 256 MiB. */
  readonly reserveBytes: number | undefined;
  /** The quota for log and state combined, in bytes. Unlimited if undefined. */
  readonly quotaBytes: number | undefined;
}
