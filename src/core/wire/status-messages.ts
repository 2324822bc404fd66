import type { ClusterVersion } from "../base/cluster-version.ts";
import type { GroupId, NodeId, Slot } from "../base/ids.ts";
import type { LeaderPolicy } from "../base/leader-policy.ts";
import type { CostReport, WriteCost } from "../paxos/leader/write-cost.ts";
import type { Alarm } from "./alarm.ts";
import type { ClusterFacts, ListenerReport } from "./health-messages.ts";

export interface LeaderHint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface PeerStatus {
  readonly name: string;
  readonly up: boolean;
  /** The smoothed round-trip time, or 0 before the first measurement. */
  readonly rttMs: number;
  /** 0..1 */
  readonly loss: number;
  /** Absent while the link is down. */
  readonly path?: PathStatus;
}

/** A node's measurements of the path to a member since their link came up. */
export interface PathStatus {
  /** The largest datagram sent on this path. */
  readonly datagramBytes: number;
  /** The packets that were acknowledged, and those that were declared lost. */
  readonly acked: number;
  readonly lost: number;
  /** Large packets lost since the last one was delivered. */
  readonly largeLost: number;
  /** The bytes that may be in flight, and those that wait to be sent. */
  readonly windowBytes: number;
  readonly queuedBytes: number;
  /** The age of the link's current keys. Absent for an unencrypted link. */
  readonly keysAgeMs?: number;
  /** The recent minimum round-trip time. */
  readonly smallestRttMs?: number;
}

/** A node's process and host metrics. */
export interface NodeMeasures {
  /** The node's wall clock at the time of the response, in ms since 1970. */
  readonly wallMs: number;
  /** `base/metrics.ts` declares the names, and has the functions that read them. */
  readonly figures: ReadonlyMap<string, number>;
  /** Settings that should match on all members, keyed by configuration name. */
  readonly settings: ReadonlyMap<string, string>;
  /** Latency histograms for each request kind and for the commits of log and state, in the buckets of `base/time-buckets.ts`. */
  readonly timings: ReadonlyMap<string, readonly number[]>;
}

/** The status of one node, as `kvadm status` shows it. */
export interface NodeStatus {
  readonly id: NodeId;
  readonly name: string;
  readonly endpoint: string;
  readonly clusterId: Uint8Array;
  readonly role: "follower" | "candidate" | "leader";
  readonly serving: boolean;
  /** `ROUND.NODE` */
  readonly ballot: string;
  readonly leader: LeaderHint | undefined;
  readonly chosen: Slot;
  readonly applied: Slot;
  readonly stateDurable: Slot;
  readonly firstKept: Slot;
  readonly end: Slot;
  readonly digest: number;
  /** The hash of the state at `applied`. */
  readonly stateHash: number;
  readonly revision: number;
  readonly keys: number;
  readonly timeMs: number;
  /** The cluster's leader lease duration in ms as of `applied`; 0 means disabled. */
  readonly leaderLeaseMs: number;
  /** Whether the node holds a leader lease. */
  readonly leased: boolean;
  readonly logBytes: number;
  /** The total for all groups on the node, unless this is the status of a non-root group. */
  readonly stateBytes: number;
  readonly startCount: number;
  readonly damaged: number;
  readonly version: string;
  /** As of `applied`. Absent until the first batch. */
  readonly clusterVersion?: ClusterVersion;
  /** The texts of this node's own alarms. */
  readonly alarms: readonly string[];
  /** The alarms of this node and of the members to which it has a link. Absent if there are none. */
  readonly clusterAlarms?: readonly Alarm[];
  /** Names of the voting members known to this node. */
  readonly voters: readonly string[];
  readonly peers: readonly PeerStatus[];
  /** Named counters, such as dropped datagrams by reason. */
  readonly counters: ReadonlyMap<string, number>;
  /** The node's etcd client URL, if it has an etcd listener. Present only if the status includes metrics. */
  readonly doorUrl?: string;
  readonly measures?: NodeMeasures;
  /** Present only if the status includes metrics. */
  readonly leading?: LeadingStatus;
  /** The groups at this node, the root group first. Absent in a cluster that has only the root group. */
  readonly groups?: readonly GroupStatus[];
  /** Present only in the response to a health check. */
  readonly health?: ClusterFacts;
  /** The state of the HTTP and etcd listeners. Added in 0.10.0. */
  readonly listeners?: readonly ListenerReport[];
}

/** One group as one of its members sees it. A status request does not wake a quiescent group. */
export interface GroupStatus {
  readonly id: GroupId;
  /** The leader's name; empty when none is known. A quiescent group names its last leader. */
  readonly leader: string;
  readonly resting: boolean;
  readonly chosen: number;
  readonly applied: number;
  /** Includes the keys of a move that the group does not serve yet, or no longer serves. */
  readonly keys: number;
  readonly stateBytes: number;
  /** The reads and writes that this member has received since it started. */
  readonly requests: number;
  /** The keys that the group has copied as the target of the current move. */
  readonly copiedKeys: number;
}

/** The last two are operator requests: `named` has a target, and `failover` does not. */
export const MOVE_REASONS = ["unfit", "preferred", "speed", "named", "failover"] as const;

/** The reason for a leadership transfer. */
export interface MoveGrounds {
  readonly reason: (typeof MOVE_REASONS)[number];
  /** The largest contributor to write latency under the former leader. */
  readonly cause: WriteCost["cause"];
  /** Write latency under the former leader, and expected latency under the new one; 0 if unknown. */
  readonly fromMs: number;
  readonly toMs: number;
  /** Set if this undoes a harmful transfer. Both latencies were then measured on client requests. */
  readonly isRevert?: boolean | undefined;
}

/** A leadership transfer, with member names. */
export interface MoveStatus extends MoveGrounds {
  readonly from: string;
  readonly to: string;
  readonly ageMs: number;
}

/** The leader placement section of a node's status. */
export interface LeadingStatus {
  readonly policy: LeaderPolicy;
  /** Absent if the current leader won a regular election, or if this node started after the transfer. */
  readonly lastMove?: MoveStatus;
  /** The node's own sustained measurements. Absent if it has not measured recently. */
  readonly costs?: CostReport;
}
