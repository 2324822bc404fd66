import type { GroupId, NodeId, Slot } from "../../base/ids.ts";
import type { Message } from "../../paxos/messages.ts";
import { countField, groupField, slotField } from "../fields.ts";

/** The hash of a state at a watermark. */
export interface StatePoint {
  readonly at: Slot;
  readonly hash: number;
}

/** The command at `index` of a batch is the request `id` that `member` has forwarded. */
export interface ForwardedWrite {
  readonly member: NodeId;
  readonly id: number;
  readonly index: number;
}

/** The disk space that a member has left once its pending writes are done. */
export interface SpaceReport {
  /** For one group, including the free pages of its file. */
  readonly freeBytes: number;
  /** For new files. */
  readonly unusedBytes: number;
  readonly reserveBytes: number;
  /** The group's state had been flushed up to this watermark when the space was measured. */
  readonly flushed: number;
}

/** Data that the node adds to Accepts, heartbeats and their acknowledgements. Paxos itself does not use it. */
export interface Piggyback {
  /** The sender's cluster time in ms for a heartbeat; otherwise 0. */
  readonly timeMs: number;
  /** The majority's hash in a heartbeat, the sender's in its acknowledgement, and otherwise undefined. */
  readonly state: StatePoint | undefined;
  /** Whether a heartbeat proposes that the idle group stop its heartbeats, or its acknowledgement agrees. */
  readonly rests: boolean;
  /** One past the highest slot on the leader's own disk, in a heartbeat; otherwise 0. */
  readonly durableEnd: number;
  /** In an acknowledgement, the thousandths of their limits that the sender's stored results, and its expiries, take. */
  readonly resultsLevel?: number;
  readonly expiriesLevel?: number;
  /** In an Accept, the writes that their followers may answer themselves. */
  readonly forwarded?: readonly ForwardedWrite[] | undefined;
  /** In a heartbeat's acknowledgement, since 0.13.0. */
  readonly space?: SpaceReport | undefined;
}

/** For all other messages. */
export const NO_PIGGYBACK: Piggyback = { timeMs: 0, state: undefined, rests: false, durableEnd: 0 };

/** A decoded peer message. */
export interface Received extends Piggyback {
  readonly group: GroupId;
  readonly message: Message;
}

export function received(
  group: number,
  message: Message,
  { timeMs, state, rests, durableEnd } = NO_PIGGYBACK,
): Received {
  return { group: groupField(group), message, timeMs, state, rests, durableEnd };
}

interface StateBody {
  readonly stateAt: number;
  readonly stateHash: number;
}

/** Watermark 0 means that no state is reported. */
export function stateBody(state: StatePoint | undefined): StateBody {
  return { stateAt: state?.at ?? 0, stateHash: state?.hash ?? 0 };
}

/** The inverse of `stateBody`. */
export function stateField({ stateAt, stateHash }: StateBody): StatePoint | undefined {
  if (stateAt === 0) return undefined;
  return { at: slotField(stateAt, "watermark"), hash: countField(stateHash, "state hash") };
}
