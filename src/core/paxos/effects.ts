import type { Ballot, NodeId, Slot } from "../base/ids.ts";
import type { Fitness } from "./fitness.ts";
import type { LogEntry } from "./log/log-reader.ts";
import type { ChangeRefusal } from "./membership/change-refusal.ts";
import type { MemberRole, Membership } from "./membership/membership.ts";
import type { Message } from "./messages.ts";
import type { Value } from "./value.ts";

/** All inputs to a replica. Time is an argument of `step`, monotonic ms. */
export type Input =
  | { readonly kind: "tick" }
  | { readonly kind: "received"; readonly from: NodeId; readonly message: Message }
  /** A packet to `member` was refused. This usually means that its process has exited. */
  | { readonly kind: "refused"; readonly member: NodeId }
  /**
   * Allowed only while `canPropose()` is true. `effects.proposed` is the assigned slot. `sharesVote`: a follower waits for
   * this slot, so the leader sends its own vote for it and for all open slots below, if it `mayShareVotes`.
   */
  | { readonly kind: "propose"; readonly bytes: Uint8Array; readonly sharesVote?: true }
  /** All write batches up to this `writeSequence` are durable. */
  | { readonly kind: "durable"; readonly writeSequence: number }
  /** A linearizable read arrived. Its index is returned in a `ReadOutcome` with the same ID. */
  | { readonly kind: "read"; readonly id: number }
  /**
   * The durable state covers every slot below `watermark`, so the log may drop those that no member needs.
   */
  | { readonly kind: "state-durable"; readonly watermark: Slot }
  /** There is no state, and the log does not reach back far enough to rebuild it. */
  | { readonly kind: "state-lost" }
  /** The local disk's health has changed. Missing slots are fetched only if it `storesEntries`. */
  | { readonly kind: "fitness"; readonly fitness: Fitness; readonly storesEntries: boolean }
  /**
   * A state was built from a snapshot that this node needs (`view.needed`). It replaces the current state, in
   * a single write.
   */
  | {
      readonly kind: "install";
      readonly watermark: Slot;
      /** The chain digest at `watermark`. */
      readonly digest: number;
      /** The membership after the slots below `watermark`. */
      readonly membership: Membership;
      /** The id that the builder assigned to the state. */
      readonly state: number;
    }
  /**
   * Retain the log starting at `from` for a snapshot, even if every member has it. Undefined if no snapshot needs it.
   * `isCheap`: the log may outgrow its tail for a member that lacks it.
   */
  | { readonly kind: "keep-log"; readonly from: Slot | undefined; readonly isCheap: boolean }
  /** An operator request to retain at most this many learned slots for other members. */
  | { readonly kind: "shorten-log"; readonly keep: number }
  /** Transfer leadership to `to`, or to the best follower if NOBODY. The timeouts allow for writes that take `costMs`. */
  | { readonly kind: "hand-over"; readonly to: NodeId; readonly costMs?: number }
  /** A log entry has set the leader lease duration; 0 disables leases. These inputs arrive in slot order. */
  | { readonly kind: "lease"; readonly leaseMs: number }
  /**
   * An operator has forced an election because no leader responds. This skips the pre-vote, but still requires a quorum
   * of promises.
   */
  | { readonly kind: "stand" }
  /** An operator has requested this membership. Allowed only while `changeRefusal()` returns undefined. */
  | { readonly kind: "change"; readonly membership: Membership };

/** One change to the log. The writes of one Effects object form one atomic batch, in order. */
export type Write =
  | { readonly kind: "promised"; readonly ballot: Ballot }
  | { readonly kind: "entry"; readonly entry: LogEntry }
  /**
   * This node holds the chosen value of every slot in [firstKept, watermark). Not urgent: this may wait for
   * the next commit.
   */
  | { readonly kind: "learned"; readonly watermark: Slot; readonly digest: number }
  /** Rows for slots below `below` can be deleted. This may wait for the next commit, too. */
  | { readonly kind: "truncate"; readonly below: Slot }
  /**
   * The state that was built from a snapshot replaces the old one. It covers every slot below `watermark`, and the log
   * begins there. The promise and the entries at or above the watermark are unchanged.
   */
  | {
      readonly kind: "install";
      /** Must be at least the first retained slot. */
      readonly watermark: Slot;
      /** The chain digest at `watermark`. */
      readonly digest: number;
      /** The id that the builder assigned to the state. */
      readonly state: number;
    }
  /** This membership takes effect at slot `since`. Written in one batch with the watermark that passes its entry. */
  | { readonly kind: "membership"; readonly since: Slot; readonly membership: Membership };

export interface Envelope {
  readonly to: NodeId;
  readonly message: Message;
}

/** One message to several members, so that it is encoded only once. */
export interface Broadcast {
  readonly to: readonly NodeId[];
  readonly message: Message;
}

export interface ChosenEntry {
  readonly slot: Slot;
  /** For a value proposed by this node, the same object that was proposed. */
  readonly value: Value;
}

/**
 * The result of a `read` input: serve the read once every slot below `index` is applied. Undefined if no leader is
 * known.
 */
export interface ReadOutcome {
  readonly id: number;
  readonly index: Slot | undefined;
}

/** An event to be logged. Notices do not affect the protocol. */
export type Notice =
  | { readonly kind: "became-candidate"; readonly ballot: Ballot }
  | { readonly kind: "became-leader"; readonly ballot: Ballot }
  /** The first entry of this leader's ballot is chosen, so reads and writes are served. */
  | { readonly kind: "serving"; readonly ballot: Ballot }
  | { readonly kind: "stepped-down"; readonly ballot: Ballot; readonly reason: string }
  | { readonly kind: "following"; readonly leader: NodeId; readonly ballot: Ballot }
  /** The caller should probe the leader to check whether its port is closed. Not logged. */
  | { readonly kind: "probe"; readonly leader: NodeId }
  /** `role` is this node's role in the new membership. */
  | {
      readonly kind: "membership-changed";
      readonly epoch: number;
      readonly role: MemberRole | "none";
    }
  /** The chosen entry was proposed for a different membership and has no effect. */
  | { readonly kind: "membership-void"; readonly epoch: number; readonly replaces: number }
  | { readonly kind: "membership-settled"; readonly epoch: number }
  /** A pending change was abandoned before being proposed. */
  | { readonly kind: "change-dropped"; readonly epoch: number; readonly reason: ChangeRefusal }
  /**
   * This node and `member` have learned different values in a slot below `below` (I2). If `member` is the leader, the
   * caller must stop delivering messages to this replica.
   */
  | {
      readonly kind: "disagreement";
      readonly member: NodeId;
      readonly below: Slot;
      readonly isLeader: boolean;
    }
  | { readonly kind: "alarm"; readonly text: string };

/**
 * The consequences of one input, in this order: `messages` may be sent immediately; `writes` go to disk as one
 * batch; `messagesAfterWrites` are sent only once those writes, and all before them, are on disk.
 */
export interface Effects {
  readonly writes: readonly Write[];
  /** The sequence number of this write batch, or 0 if there are no writes. */
  readonly writeSequence: number;
  /** Whether a message or client is blocked on the writes. Otherwise they may wait for the next urgent batch. */
  readonly urgent: boolean;
  readonly messages: readonly Broadcast[];
  readonly messagesAfterWrites: readonly Envelope[];
  /** In slot order, continuing from the previous effects without a gap. */
  readonly chosen: readonly ChosenEntry[];
  readonly reads: readonly ReadOutcome[];
  /** The slot assigned to a `propose` input. */
  readonly proposed: Slot | undefined;
  readonly notices: readonly Notice[];
}

/** This node's view of the group. Cheap to read after each step. */
export interface ReplicaView {
  /**
   * A leader that prepares again, at a higher ballot or after a membership change, is a `candidate`
   * meanwhile.
   */
  readonly role: "follower" | "candidate" | "leader";
  /** Whether this node is the leader, has an entry chosen at its own ballot, and has recently heard from a quorum. */
  readonly serving: boolean;
  /** This node's ballot if it is the leader, otherwise the current leader's ballot, otherwise the promised ballot. */
  readonly ballot: Ballot;
  readonly promised: Ballot;
  /** The highest ballot at which this node has ever accepted an entry. */
  readonly acceptedMax: Ballot;
  /** The leader, unless the failure detector suspects it; NOBODY otherwise. */
  readonly leader: NodeId;
  readonly chosen: Slot;
  readonly firstKept: Slot;
  readonly end: Slot;
  readonly digest: number;
  /** Leader lease expiry on the local clock, in ms, or 0 without a lease. Until then, reads need no heartbeat round. */
  readonly leaseUntilMs: number;
  /** Number of slots proposed but not yet chosen. */
  readonly inFlight: number;
  readonly damaged: number;
  /**
   * This node needs a snapshot with at least this watermark, because no log reaches back far enough. Undefined if no
   * snapshot is needed.
   */
  readonly needed: Slot | undefined;
  /** The membership epoch in effect at `chosen`. */
  readonly epoch: number;
  /** The epoch of the newest membership that this node knows to be settled. */
  readonly settled: number;
}
