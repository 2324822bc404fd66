/** The node that serves the page, and what the viewer may do. */
export interface SessionReport {
  readonly node: string;
  readonly version: string;
  /** Undefined where no token is needed. */
  readonly principal: string | undefined;
  /** The node's wall clock when it answered. */
  readonly wallMs: number;
  /** Whether the viewer may see the load, the audit trail and the principals. */
  readonly isAdmin: boolean;
  /** Sorted by their start. The ranges may overlap. */
  readonly readable: readonly RangeReport[];
  readonly writable: readonly RangeReport[];
}

export interface RangeReport {
  readonly startHex: string;
  readonly endHex: string | undefined;
}

/** A snapshot of the cluster's status. Its metrics are undefined while there is no leader. */
export interface ClusterReport {
  /** As in `kvadm status`. Undefined if this node cannot ask the others. */
  readonly verdict: "healthy" | "degraded" | "unavailable" | "diverged" | undefined;
  readonly leader: string | undefined;
  /** Time as leader, such as `2m5s`. */
  readonly ledFor: string | undefined;
  /** The reason the cluster is unavailable, if it is. */
  readonly outage: string | undefined;
  /** How many more voters may fail without an outage. */
  readonly spareVoters: number | undefined;
  readonly keys: number | undefined;
  readonly revisionsPerSecond: number | undefined;
  readonly members: readonly MemberReport[];
  /** The root group first; empty in a cluster that has no other group. */
  readonly groups: readonly GroupReport[];
  readonly backups: readonly BackupReport[];
  /** Most severe first. */
  readonly findings: readonly FindingReport[];
}

export interface BackupReport {
  readonly name: string;
  /** Such as `2m5s`. */
  readonly age: string;
  readonly isLate: boolean;
}

export interface GroupReport {
  readonly name: string;
  readonly members: readonly string[];
  readonly leader: string | undefined;
  /** As in `kvadm shard ls`. */
  readonly state: string;
  readonly shards: number;
  readonly keys: number | undefined;
}

export interface MemberReport {
  readonly name: string;
  readonly endpoint: string;
  /** As in `kvadm status`. */
  readonly role: string;
  /** The URL of its console, unless that is down, or listens only on another machine's loopback. */
  readonly consoleUrl?: string;
  /** Snapshot transfer progress, as a phrase that follows the member's name. */
  readonly copy?: string;
  /** Undefined if it did not answer. */
  readonly figures: MemberMetrics | undefined;
  /** From this member to each of the others. */
  readonly paths: readonly PathReport[];
}

export interface MemberMetrics {
  readonly lagSlots: number | undefined;
  readonly writesPerSecond: number | undefined;
  readonly readsPerSecond: number | undefined;
  readonly writeP99Ms: number | undefined;
  readonly syncP99Ms: number | undefined;
  /** The bytes of log and state in use, such as `1.5M`. */
  readonly stored: string;
  /** The size of the data directory. */
  readonly onDisk?: string;
  readonly version: string;
  /** The URL of its etcd listener, or `down`. Absent if it has none. */
  readonly door?: string | undefined;
}

export interface PathReport {
  readonly to: string;
  readonly up: boolean;
  readonly rttMs: number;
  /** 0..1 */
  readonly loss: number;
}

/** A problem reported by `kvadm doctor`. */
export type FindingReport = Readonly<
  Record<"severity" | "subject" | "evidence" | "consequence" | "remedy", string>
>;

/** Counts are per second. */
export type Series =
  | "revisions"
  | "writes"
  | "reads"
  | "failures"
  | "processorPercent"
  | `${"write" | "read" | "sync"}P${50 | 99}Ms`;

/** One node's samples, oldest first, in columns of equal length. */
export interface HistoryReport {
  /** The node's wall clock when it answered. */
  readonly wallMs: number;
  /** How long before that each sample was taken, by the monotonic clock. */
  readonly agesMs: readonly number[];
  readonly leaders: readonly (string | null)[];
  /** Null where there was nothing to measure. */
  readonly series: Readonly<Record<Series, readonly (number | null)[]>>;
}

/** The plan or result of a restore. */
export interface PlanReport {
  /** The target revisions, and those of the store when the plan was made. Both are opaque. */
  readonly from: string;
  readonly seen: string;
  /** The revisions that a restore of keys has written. */
  readonly written?: string | null;
  readonly put: number;
  /** How many of the puts replace a value. Absent for Kubernetes objects. */
  readonly overwrite?: number;
  /** When restoring Kubernetes objects, only an undo deletes anything. */
  readonly delete?: number;
  readonly leave: number;
  /** The first few. */
  readonly steps: readonly {
    readonly action: "put" | "overwrite" | "delete" | "leave";
    readonly name: string;
    readonly detail: string | undefined;
  }[];
}

export interface ObjectPlanReport extends PlanReport {
  readonly warnings: readonly string[];
  readonly isIncomplete: boolean;
  /** Once it is applied, its number for `kvcli kube restore --undo`. */
  readonly undo: number | undefined;
}

/** A page of Kubernetes object changes, newest first. */
export interface TimelineReport {
  readonly rows: readonly TimelineRow[];
  /** Where the next page ends. */
  readonly next: TimelineEnd | undefined;
  /** How far back the history and the backup reach. */
  readonly reach: string;
  /** Whether the page is in an encrypted backup, which the request could not open. */
  readonly needsIdentity: boolean;
}

/** The newest revision and time of a page. */
export interface TimelineEnd {
  readonly last: number;
  readonly untilMs: number;
}

export interface TimelineRow {
  readonly key: string;
  /** `KIND/NAME`. */
  readonly object: string;
  readonly namespace: string | undefined;
  readonly what: "created" | "changed" | "terminating" | "deleted" | "restored";
  readonly revision: number;
  readonly timeMs: number | undefined;
  /** The field manager, or the principal of a restore. */
  readonly by: string | undefined;
  /** The number of the restore that made this change. */
  readonly restore: number | undefined;
  /** The fields that have changed. */
  readonly lines: readonly string[];
  readonly summary: string | undefined;
  /** Undefined if no restore would change anything. */
  readonly remedy: "restore" | "roll_back" | "undo" | undefined;
}

type KubeSelector = Readonly<Record<"object" | "namespace" | "identity", string | undefined>>;

export interface TimelineRequest extends KubeSelector {
  readonly kind: "timeline";
  readonly sinceMs: number;
  readonly end: TimelineEnd | undefined;
  readonly isAll: boolean;
}

/** It names the write at `revision` and `timeMs`, or the restore to `undo`. */
export interface RestoreRequest
  extends KubeSelector,
    Readonly<Record<"revision" | "timeMs" | "undo" | "seen", number | undefined>> {
  readonly kind: "restore";
  readonly rollsBack: boolean;
  readonly isApplied: boolean;
}

export type KubeRequest = TimelineRequest | RestoreRequest;
