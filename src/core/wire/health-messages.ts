import type { GroupId, NodeId } from "../base/ids.ts";
import type { Fitness } from "../paxos/fitness.ts";
import type { Alarm } from "./alarm.ts";

/** The input of the health verdict. Members are identified by name. */
export interface ClusterFacts {
  /** Includes learners. */
  readonly members: readonly string[];
  /** The root group, followed by the groups that have shards. */
  readonly groups: readonly GroupVoters[];
  /** One for each member that responded. */
  readonly reports: readonly HealthReport[];
}

export interface GroupVoters {
  readonly id: GroupId;
  readonly voters: readonly string[];
}

/** A member's report on its own health. */
export interface HealthReport {
  readonly name: string;
  /** The members that acknowledged its packets during the check. */
  readonly reaches: readonly string[];
  readonly disk: Fitness;
  readonly alarms: readonly Alarm[];
  readonly awaitsBootstrap: boolean;
  readonly replicas: readonly ReplicaReport[];
  /** One for each API. Added in 0.10.0. */
  readonly listeners?: readonly ListenerReport[] | undefined;
  /**
   * The members that had an etcd listener when it last heard of them. Added in 0.10.0. Since 0.11.0, a member that serves the
   * network omits those that it has only seen on loopback.
   */
  readonly etcdMembers?: readonly string[];
}

// These three lists are encoded as indexes on the wire.
export const APIS = ["http", "etcd"] as const;
export const LISTENER_STATES = ["off", "serving", "down", "certificate"] as const;
export const LISTENER_SCOPES = ["unknown", "loopback", "network"] as const;

export type Api = (typeof APIS)[number];

export interface ListenerReport {
  readonly api: Api;
  /** `off`: not configured. `certificate`: the port is open, but clients reject its certificate. */
  readonly state: (typeof LISTENER_STATES)[number];
  readonly scope: (typeof LISTENER_SCOPES)[number];
}

/** A member's state in one group. */
export interface ReplicaReport {
  readonly group: GroupId;
  /** Empty if no leader is known. A leader reports itself only once it is serving. */
  readonly leader: string;
  /** The ballot round, used to resolve conflicting leadership claims. */
  readonly round: number;
  readonly chosen: number;
  /** A member that is missing any slot below this one is considered lagging. */
  readonly oldBelow: number;
  /** Whether it knows that it must catch up before it can serve reads. */
  readonly isBehind: boolean;
  readonly isDamaged: boolean;
  readonly isChangingMembers: boolean;
  /** Whether it leads, and too few of its followers have disk space. */
  readonly isQuorumFull: boolean;
}

/** A health report request or response. */
export interface HealthMessage {
  /** The request's sequence number, echoed in the response. */
  readonly round: number;
  readonly report?: HealthReport;
  /** Asks the receiver to forward the message to this member. */
  readonly target?: NodeId;
  /** The first sender of a forwarded message. */
  readonly origin?: NodeId;
}
