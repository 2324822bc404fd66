import type { GroupId } from "../../../core/base/ids.ts";
import type { Effects, Input, ReplicaView } from "../../../core/paxos/effects.ts";

/** One step of a group's replica: the input, its effects, and the view of the group afterwards. */
export interface Step {
  readonly group: GroupId;
  /** The protocol's clock in ms: the node's monotonic clock, excluding periods of quiescence. */
  readonly nowMs: number;
  readonly input: Input;
  readonly effects: Effects;
  readonly view: ReplicaView;
}

/** Called after each step, before its effects are performed. Must not call the node. */
export type StepObserver = (step: Step) => void;
