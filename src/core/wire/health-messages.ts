import type { GroupId } from "../base/ids.ts";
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

/** What one member reports about itself. */
export interface HealthReport {
  readonly name: string;
  /** The members that acknowledged its packets during the check. */
  readonly reaches: readonly string[];
  readonly disk: Fitness;
  readonly alarms: readonly Alarm[];
  readonly awaitsBootstrap: boolean;
  readonly replicas: readonly ReplicaReport[];
}

/** A member's state in one group. */
export interface ReplicaReport {
  readonly group: GroupId;
  /** Empty if it knows of none. A leader names itself only once it serves. */
  readonly leader: string;
  /** The round of its ballot, which decides between two members that claim to lead. */
  readonly round: number;
  readonly chosen: number;
  /** The slots below this one are old, so a member that lacks any of them is lagging. */
  readonly oldBelow: number;
  /** Whether it knows that it must catch up before it can serve reads. */
  readonly isBehind: boolean;
  readonly isDamaged: boolean;
  readonly isChangingMembers: boolean;
}

/** Asks a member for its report, or carries that report. */
export interface HealthMessage {
  /** Numbers the requester's questions. The response repeats it. */
  readonly round: number;
  readonly report?: HealthReport;
}
