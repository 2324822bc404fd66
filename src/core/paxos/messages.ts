import type { Ballot, Slot } from "../base/ids.ts";
import type { Fitness } from "./fitness.ts";
import type { Value } from "./value.ts";

/** Phase 1a. The same message requests each further page of the answer. `from` is the first slot wanted. */
export interface PrepareMessage {
  readonly kind: "prepare";
  readonly ballot: Ballot;
  readonly from: Slot;
  /**
   * The previous leader's ballot in a leadership transfer, or BALLOT_ZERO. An acceptor that follows exactly this ballot
   * waives the lease that it granted to it.
   */
  readonly handOver: Ballot;
}

/** One acceptor's report about a slot. A damaged slot says nothing, and is never counted as empty. */
export type SlotReport =
  | { readonly kind: "accepted"; readonly slot: Slot; readonly ballot: Ballot; readonly value: Value }
  | { readonly kind: "chosen"; readonly slot: Slot; readonly value: Value }
  | { readonly kind: "damaged"; readonly slot: Slot };

/**
 * Phase 1b: one page about the slots [from, next). Slots of that range without a report are empty. A page is
 * built only while the acceptor's promise is exactly `ballot`. The answer is complete when `next` has reached
 * `end`.
 */
export interface PromiseMessage {
  readonly kind: "promise";
  readonly ballot: Ballot;
  readonly from: Slot;
  readonly next: Slot;
  /** One past the highest slot that this acceptor has accepted or lost. Everything above is empty. */
  readonly end: Slot;
  readonly learned: Slot;
  readonly firstKept: Slot;
  /** Ascending. */
  readonly reports: readonly SlotReport[];
}

/** An explicit refusal. `promised` is the sender's promise. */
export interface RejectMessage {
  readonly kind: "reject";
  readonly ballot: Ballot;
  readonly promised: Ballot;
  readonly of: "prepare" | "accept" | "heartbeat";
}

/** Phase 2a. `chosen` is the leader's chosen watermark. */
export interface AcceptMessage {
  readonly kind: "accept";
  readonly ballot: Ballot;
  readonly slot: Slot;
  readonly chosen: Slot;
  readonly value: Value;
}

/** Phase 2b: these slots are on the sender's disk at `ballot`. */
export interface AcceptedMessage {
  readonly kind: "accepted";
  readonly ballot: Ballot;
  /** Ascending, at least one. */
  readonly slots: readonly Slot[];
  readonly progress: Progress;
}

/** A member's replication progress, sent in acknowledgements. Watermarks are exclusive. */
export interface Progress {
  readonly learned: Slot;
  /** Every slot below is in the sender's durable state, or the sender no longer needs it. */
  readonly stateDurable: Slot;
  /**
   * How long the sender's log writes take, in ms: the age of the outstanding one, or the longest of the last
   * two seconds.
   */
  readonly writeAgeMs: number;
  /** The epoch of the newest membership whose entry is below the learned watermark on the sender's disk. */
  readonly epoch: number;
  /** The sender votes, but cannot lead until it has fetched a state. Releases before 0.6.0 do not say so. */
  readonly lacksState?: true;
  /** Absent if the sender is healthy. Releases before 0.7.0 do not report it. */
  readonly fitness?: Fitness;
}

/**
 * The round of an *announcement*: a heartbeat that only says what is chosen, and gets no answer. A member before 0.6.0
 * answers it all the same, and that answer confirms nothing.
 */
export const NO_ROUND = 0;

/** Heartbeats are never retransmitted. A round that a quorum has answered confirms reads. */
export interface HeartbeatMessage {
  readonly kind: "heartbeat";
  readonly ballot: Ballot;
  /** Starts at 1 and increments with each round of this ballot, or is NO_ROUND. */
  readonly round: number;
  /** The leader's chosen watermark, and its chain digest over all slots below. */
  readonly chosen: Slot;
  readonly digest: number;
  /** No member needs the slots below this one, so the group may truncate its logs up to it. */
  readonly durableEverywhere: Slot;
  /**
   * Whether an entry of the leader's own ballot is chosen, so that other members may ask it for read indexes.
   */
  readonly serving: boolean;
  /** The length of the lease that the leader asks for, in ms; 0 when it asks for none. */
  readonly leaseMs: number;
  /** The epoch of the newest membership that is settled. */
  readonly settled: number;
  /** The next heartbeat follows within this time. Absent: HEARTBEAT_MS. */
  readonly periodMs?: number;
}

export interface HeartbeatAckMessage {
  readonly kind: "heartbeat-ack";
  readonly ballot: Ballot;
  /** The longest period of heartbeats that the sender allows. Absent, as before 0.7.0: HEARTBEAT_MS. */
  readonly periodMsMax?: number;
  readonly round: number;
  readonly digest: number;
  /** Whether the sender grants the lease, from the receipt of that heartbeat on. */
  readonly granted: boolean;
  readonly progress: Progress;
}

/** Asks whether a Prepare at `ballot` would be accepted. It changes nothing on disk (I36). */
export interface PreVoteMessage {
  readonly kind: "pre-vote";
  readonly ballot: Ballot;
  readonly learned: Slot;
}

export interface PreVoteReplyMessage {
  readonly kind: "pre-vote-reply";
  readonly ballot: Ballot;
  readonly granted: boolean;
  /** The highest ballot that the sender has promised, for the candidate's next try. */
  readonly promised: Ballot;
  readonly learned: Slot;
}

/** Asks any member for one page of chosen values, from slot `from` on. */
export interface FetchMessage {
  readonly kind: "fetch";
  readonly from: Slot;
  /** Asks for the slots [start, end) instead, while those before are in flight. A member before 0.5.0 ignores it. */
  readonly range?: { readonly start: Slot; readonly end: Slot };
}

/** Chosen values of the slots [from, from + values.length). Empty when the sender has none of them. */
export interface ChosenMessage {
  readonly kind: "chosen";
  readonly from: Slot;
  readonly values: readonly Value[];
  /** The end of the range that was requested, if any. The values may end before it. */
  readonly end?: Slot;
  /** The sender's own watermarks. When `firstKept` is above `from`, only a snapshot helps. */
  readonly learned: Slot;
  readonly firstKept: Slot;
}

/** The leader of `ballot` has stopped proposing permanently, and asks the recipient to campaign. */
export interface HandOverMessage {
  readonly kind: "hand-over";
  readonly ballot: Ballot;
  readonly chosen: Slot;
}

/** A replica asks the leader for an index at which a read is linearizable. The replica chooses `id`. */
export interface ReadIndexMessage {
  readonly kind: "read-index";
  readonly id: number;
  /** The sender has promised nothing higher. Absent before 0.8.0, and if the sender may not vote. */
  readonly ballot?: Ballot;
}

export interface ReadIndexReplyMessage {
  readonly kind: "read-index-reply";
  readonly id: number;
  /** Undefined when the recipient refuses because it does not serve. */
  readonly index: Slot | undefined;
}

/** All messages between the members of one group. */
export type Message =
  | PrepareMessage
  | PromiseMessage
  | RejectMessage
  | AcceptMessage
  | AcceptedMessage
  | HeartbeatMessage
  | HeartbeatAckMessage
  | PreVoteMessage
  | PreVoteReplyMessage
  | FetchMessage
  | ChosenMessage
  | HandOverMessage
  | ReadIndexMessage
  | ReadIndexReplyMessage;
