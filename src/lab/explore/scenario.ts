import { unreachable } from "../../core/base/assert.ts";
import { type Ballot, type NodeId, nodeId, type Slot } from "../../core/base/ids.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { without, withVote } from "../../core/paxos/membership/membership-step.ts";
import type { Message } from "../../core/paxos/messages.ts";

/** A member's initial disk contents, left by earlier ballots. */
export interface DiskAtStart {
  /** In ascending order. The last promise is in effect, and all were sent to other members. */
  readonly promised: readonly Ballot[];
  readonly accepted: readonly { readonly slot: Slot; readonly ballot: Ballot; readonly text: string }[];
}

/** Per-member limits on an action, starting with n1. Omitted members have a limit of 0. */
export type PerMember = readonly number[];

/** A membership change that may be requested from the leader `by`. */
export interface ScenarioChange {
  readonly by: number;
  /** `swap` removes `member` and promotes the learner `other` in one entry. */
  readonly kind: "promote" | "remove" | "swap";
  readonly member: number;
  readonly other?: number;
}

/** A fixed step that runs before the search starts. */
export type PreludeStep =
  | { readonly kind: "stand" | "propose" | "beat" | "change" | "lease"; readonly member: number }
  /** The member loses this slot's record and restarts. */
  | { readonly kind: "lose"; readonly member: number; readonly slot: Slot }
  /**
   * Delivers messages between these members and completes their writes until the group is stable. `only` limits the
   * kinds of message that are delivered.
   */
  | {
      readonly kind: "settle";
      readonly members: readonly number[];
      readonly only?: readonly Message["kind"][];
      /** Accepts of earlier slots are not delivered. */
      readonly fromSlot?: number;
    };

/**
 * A small group and its possible events. Messages may always be lost, delayed, reordered and duplicated without limit.
 * The scenario limits every other kind of event.
 */
export interface Scenario {
  readonly name: string;
  /** A one-line description of the search. */
  readonly about: string;
  readonly voters: number;
  /** The number of non-voting members. Their ids follow the voters' ids. */
  readonly learners?: number;
  /** Proposals for slots above this one are always lost. */
  readonly slots: number;
  /** The number of election timeouts per member. Each is granted a pre-vote quorum unconditionally. */
  readonly stands: PerMember;
  /** The number of client values that each member may propose as leader. */
  readonly proposals: PerMember;
  /** `shared`: the leader is asked to share its vote for each client value. */
  readonly votes?: "shared";
  /** Whether each member may turn the leader lease on. Clocks are not synchronized, so no other member may campaign. */
  readonly hasLease?: true;
  /** The number of 50 ms ticks. On each, a leader sends heartbeats and a follower's election timer advances. */
  readonly beats?: PerMember;
  /**
   * Extra ballots, in addition to one per campaign. A leader needs one when a voter has promised more and it prepares
   * again.
   */
  readonly extraBallots?: PerMember;
  readonly reads?: PerMember;
  /** A serving leader is told to transfer leadership to this member. */
  readonly handOver?: { readonly from: number; readonly to: number };
  /** Membership changes requested from leaders. Each is made at most once, by the specified member. */
  readonly changes?: readonly ScenarioChange[];
  /**
   * The total number of crashes. They can occur at any time, including before each write, and the member restarts
   * immediately.
   */
  readonly crashes?: number;
  /** The number of crashes that may also destroy a log record. */
  readonly damages?: number;
  /** A window so small that members leave entries on disk, and candidates recover slots in several rounds. */
  readonly windowSlots?: number;
  /** `slow`: a write completes later, as a separate event. By default it completes immediately. */
  readonly disk?: "slow";
  /** Messages that never arrive. */
  readonly lost?: readonly Message["kind"][];
  /**
   * `once`: only an acceptor's first promise for a ballot and start slot arrives. By default all do, so a repeated
   * Prepare also gets the values accepted in between.
   */
  readonly promises?: "once";
  /**
   * `real`: pre-votes are ordinary messages, granted by members that have not heard from a leader. By default they are
   * granted without a message.
   */
  readonly preVotes?: "real";
  readonly start?: readonly DiskAtStart[];
  /** By default the search begins with processes that have just started. */
  readonly prelude?: readonly PreludeStep[];
  /** The default depth limit. If omitted, the search runs until it finds no new states. */
  readonly depth?: number;
}

/** An event local to one member. Other members observe it only through messages. */
export type MemberEvent =
  | { readonly kind: "deliver"; readonly message: number }
  | { readonly kind: "stand" }
  | { readonly kind: "beat" }
  | { readonly kind: "propose" }
  /** `least` is the highest watermark of any member when the read started. */
  | { readonly kind: "read"; readonly least: Slot }
  | { readonly kind: "hand-over"; readonly to: NodeId }
  /** `change` is an index into the scenario's changes. */
  | { readonly kind: "change"; readonly change: number }
  | { readonly kind: "lease" }
  | { readonly kind: "disk" }
  | { readonly kind: "restart"; readonly damaged: Slot | undefined }
  /** `event` occurs, but the process crashes before the write with 0-based index `write`, and restarts. */
  | { readonly kind: "torn"; readonly event: MemberEvent; readonly write: number };

export function changedBy(membership: Membership, { kind, member, other }: ScenarioChange): Membership {
  switch (kind) {
    case "promote":
      return withVote(membership, nodeId(member));
    case "remove":
      return without(membership, nodeId(member));
    case "swap": {
      const swapped = withVote(without(membership, nodeId(member)), nodeId(other ?? member));
      return { ...swapped, epoch: membership.epoch + 1 };
    }
    default:
      return unreachable(kind);
  }
}

export function countAt(counts: PerMember | undefined, index: number): number {
  return counts?.[index] ?? 0;
}

/** How much of the scenario's crash and corruption budget an event consumes. */
export function faultsOf(event: MemberEvent): { readonly crashes: number; readonly damages: number } {
  if (event.kind === "torn") return { crashes: 1, damages: 0 };
  if (event.kind !== "restart") return { crashes: 0, damages: 0 };
  return { crashes: 1, damages: event.damaged === undefined ? 0 : 1 };
}
