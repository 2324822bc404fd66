import { assert, present } from "../../base/assert.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Membership } from "./membership.ts";

/** A bitmap of voters, indexed like `voters`. Non-voters have no bit, so they are never counted. */
export type VoterSet = number;

/** Limited by the width of the VoterSet bitmap. */
export const VOTERS_MAX = 30;

/** `everyone` is for the bootstrap entry, which every voter must accept. Such a quorum intersects every majority. */
export type QuorumRule = "majority" | "everyone";

/**
 * A membership's voters and quorum size. Both phases require a majority, so any two quorums intersect. Source: Lamport
 * 2001, "Paxos Made Simple", 2.2.
 */
export class QuorumSystem {
  /** Sorted by id. */
  readonly voters: readonly NodeId[];
  readonly threshold: number;
  private readonly _rule: QuorumRule;
  private readonly _indexes: ReadonlyMap<NodeId, number>;

  constructor(membership: Membership, rule: QuorumRule = "majority") {
    this.voters = membership.members.filter((member) => member.role === "voter").map((member) => member.id);
    assert(this.voters.length >= 1 && this.voters.length <= VOTERS_MAX, "I39: 1 to 30 voters");
    this._rule = rule;
    this.threshold = rule === "everyone" ? this.voters.length : Math.floor(this.voters.length / 2) + 1;
    this._indexes = new Map(this.voters.map((voter, index) => [voter, index]));
    assert(this._indexes.size === this.voters.length, "a voter is listed once");
  }

  isVoter(node: NodeId): boolean {
    return this._indexes.has(node);
  }

  /** The position of a voter in `voters`. Throws an AssertionError for any other node. */
  indexOf(voter: NodeId): number {
    return present(this._indexes.get(voter), `I13: ${voter} has no vote`);
  }

  /** The singleton set for this voter; empty for a non-voter. */
  bitOf(node: NodeId): VoterSet {
    const index = this._indexes.get(node);
    return index === undefined ? 0 : 1 << index;
  }

  isQuorum(set: VoterSet): boolean {
    return count(set) >= this.threshold;
  }

  /** Whether the votes of these two members are enough, as they are with up to three voters. */
  isQuorumOfTwo(one: NodeId, other: NodeId): boolean {
    return this.isQuorum(this.bitOf(one) | this.bitOf(other));
  }

  /** Whether definite reports from these voters reveal every value that can have been chosen in a slot. */
  isConclusive(set: VoterSet): boolean {
    // A value that requires unanimity was accepted by every voter, so one report is enough.
    return this._rule === "everyone" ? set !== 0 : this.isQuorum(set);
  }

  /**
   * Whether the voters outside this set are too few for a quorum. If the whole set refuses, the ballot cannot
   * succeed.
   */
  isBlocking(set: VoterSet): boolean {
    return this.voters.length - count(set) < this.threshold;
  }
}

function count(set: VoterSet): number {
  let rest = set;
  let bits = 0;
  while (rest !== 0) {
    rest &= rest - 1;
    bits++;
  }
  return bits;
}
