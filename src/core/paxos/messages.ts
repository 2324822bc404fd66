import type { Ballot, Slot } from "../base/ids.ts";
import type { Fitness } from "./fitness.ts";
import type { Value } from "./value.ts";

/** Phase 1a. Also used to request subsequent pages of the response. `from` is the first slot requested. */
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

/** One acceptor's report about a slot. A damaged slot carries no information, and is never treated as empty. */
export type SlotReport =
  | { readonly kind: "accepted"; readonly slot: Slot; readonly ballot: Ballot; readonly value: Value }
  | { readonly kind: "chosen"; readonly slot: Slot; readonly value: Value }
  | { readonly kind: "damaged"; readonly slot: Slot };

/**
 * Phase 1b: one page covering slots [from, next). Unreported slots in that range are empty. A page is built only while
 * the acceptor's promise is exactly `ballot`. The answer is complete when `next` has reached `end`.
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
  /** Sorted by slot. */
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

/**
 * Phase 2b: these slots are on the sender's disk at `ballot`. A leader may send its own to the other voters.
 * That *shared vote* lists consecutive slots, starting at `progress.learned`.
 */
export interface AcceptedMessage {
  readonly kind: "accepted";
  readonly ballot: Ballot;
  /** Sorted and non-empty. */
  readonly slots: readonly Slot[];
  readonly progress: Progress;
}

/** A member's replication progress, sent in acknowledgements. Watermarks are exclusive. */
export interface Progress {
  readonly learned: Slot;
  /** Every slot below is in the sender's durable state, or the sender no longer needs it. */
  readonly stateDurable: Slot;
  /** The sender's log write latency in ms: the age of the pending write, or the maximum over the last two seconds. */
  readonly writeAgeMs: number;
  /** The epoch of the newest membership whose entry is below the learned watermark on the sender's disk. */
  readonly epoch: number;
  /** The sender votes, but cannot lead until it has fetched a state. */
  readonly lacksState?: true;
  /** Absent if the sender is healthy. */
  readonly fitness?: Fitness;
}

/** The round of an *announcement*: an unacknowledged heartbeat that only carries the chosen watermark. */
export const NO_ROUND = 0;

/** Heartbeats are never retransmitted. A round acknowledged by a quorum confirms pending reads. */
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
  /** The requested lease duration in ms, or 0 for no lease. */
  readonly leaseMs: number;
  /** The newest settled membership epoch. */
  readonly settled: number;
  /** Maximum time until the next heartbeat. Defaults to HEARTBEAT_MS. */
  readonly periodMs?: number;
}

export interface HeartbeatAckMessage {
  readonly kind: "heartbeat-ack";
  readonly ballot: Ballot;
  /** The maximum heartbeat interval that the sender allows. Defaults to HEARTBEAT_MS. */
  readonly periodMsMax?: number;
  readonly round: number;
  readonly digest: number;
  /** Whether the sender grants the lease, starting when it received the heartbeat. */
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

/** Requests one page of chosen values from any member, starting at slot `from`. */
export interface FetchMessage {
  readonly kind: "fetch";
  readonly from: Slot;
  /** Requests slots [start, end) instead, while earlier ones are in flight. */
  readonly range?: { readonly start: Slot; readonly end: Slot };
}

/** Chosen values of the slots [from, from + values.length). Empty when the sender has none of them. */
export interface ChosenMessage {
  readonly kind: "chosen";
  readonly from: Slot;
  readonly values: readonly Value[];
  /** The end of the range that was requested, if any. The values may end before it. */
  readonly end?: Slot;
  /** The sender's own watermarks. If `firstKept` is above `from`, a snapshot is required. */
  readonly learned: Slot;
  readonly firstKept: Slot;
}

/** The leader of `ballot` has stopped proposing permanently, and asks the recipient to campaign. */
export interface HandOverMessage {
  readonly kind: "hand-over";
  readonly ballot: Ballot;
  readonly chosen: Slot;
}

/** Requests a read index from the leader. The replica chooses `id`. */
export interface ReadIndexMessage {
  readonly kind: "read-index";
  readonly id: number;
  /** The sender has promised nothing higher. Absent if the sender may not vote. */
  readonly ballot?: Ballot;
}

export interface ReadIndexReplyMessage {
  readonly kind: "read-index-reply";
  readonly id: number;
  /** Undefined if the request was rejected because the recipient is not serving. */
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
