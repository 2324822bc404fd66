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

/** How often each member may do something, n1 first. Members that are not listed never do it. */
export type PerMember = readonly number[];

/** A membership change that may be requested from the leader `by`. */
export interface ScenarioChange {
  readonly by: number;
  /** `swap` removes `member` and promotes the learner `other` in one entry. */
  readonly kind: "promote" | "remove" | "swap";
  readonly member: number;
  readonly other?: number;
}

/** A step that is certain to happen before the search begins. */
export type PreludeStep =
  | { readonly kind: "stand" | "propose" | "beat" | "change"; readonly member: number }
  /** The member loses the record of this slot, and starts again. */
  | { readonly kind: "lose"; readonly member: number; readonly slot: Slot }
  /**
   * Delivers the messages between these members and completes their writes, until nothing changes any more. `only`
   * limits the kinds of message that are delivered.
   */
  | {
      readonly kind: "settle";
      readonly members: readonly number[];
      readonly only?: readonly Message["kind"][];
      /** Accepts of earlier slots are not delivered. */
      readonly fromSlot?: number;
    };

/**
 * A small group, and what may happen in it. Messages may always be lost, delayed, reordered and duplicated without
 * limit. The scenario limits every other kind of event.
 */
export interface Scenario {
  readonly name: string;
  /** One line that says what the search looks for. */
  readonly about: string;
  readonly voters: number;
  /** The number of non-voting members. Their ids follow the voters' ids. */
  readonly learners?: number;
  /** Proposals for slots above this one are always lost. */
  readonly slots: number;
  /**
   * How often a member's election timeout passes, and a quorum grants it a pre-vote, whatever the others
   * say.
   */
  readonly stands: PerMember;
  /** The number of client values that each member may propose as leader. */
  readonly proposals: PerMember;
  /** The number of 50 ms ticks. On each, a leader sends heartbeats and a follower's election timer advances. */
  readonly beats?: PerMember;
  /**
   * Ballots beyond one for each time that a member campaigns. A leader needs one when a voter has promised more and it
   * prepares again.
   */
  readonly extraBallots?: PerMember;
  readonly reads?: PerMember;
  /** A serving leader is told to transfer leadership to this member. */
  readonly handOver?: { readonly from: number; readonly to: number };
  /** Changes that leaders are told to make, each at most once, by the member that it names. */
  readonly changes?: readonly ScenarioChange[];
  /**
   * Crashes in the whole group. They may come at any moment, also before each write, and the member starts
   * again at once.
   */
  readonly crashes?: number;
  /** How many of the crashes may also destroy one record of the log. */
  readonly damages?: number;
  /** A window so small that members leave entries on disk, and candidates recover slots in several rounds. */
  readonly windowSlots?: number;
  /** `slow`: a write ends at some later time, as an event of its own. By default it ends at once. */
  readonly disk?: "slow";
  /** Messages that never arrive. */
  readonly lost?: readonly Message["kind"][];
  /**
   * `once`: only an acceptor's first promise for a ballot and start slot arrives. By default all do, so a repeated
   * Prepare also gets the values accepted in between.
   */
  readonly promises?: "once";
  /**
   * `real`: pre-votes are messages like others, and members that have heard no leader grant them. By default
   * they are granted without a message.
   */
  readonly preVotes?: "real";
  readonly start?: readonly DiskAtStart[];
  /** By default the search begins with processes that have just started. */
  readonly prelude?: readonly PreludeStep[];
  /** The default depth limit. If omitted, the search runs until it finds no new states. */
  readonly depth?: number;
}

/** Something that happens to one member. The rest of the group notices it only by messages. */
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
  | { readonly kind: "disk" }
  | { readonly kind: "restart"; readonly damaged: Slot | undefined }
  /** `event` happens, but the process dies before its write number `write` (from 0), and starts again. */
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

/** How many of the scenario's crashes and damages an event uses up. */
export function faultsOf(event: MemberEvent): { readonly crashes: number; readonly damages: number } {
  if (event.kind === "torn") return { crashes: 1, damages: 0 };
  if (event.kind !== "restart") return { crashes: 0, damages: 0 };
  return { crashes: 1, damages: event.damaged === undefined ? 0 : 1 };
}
