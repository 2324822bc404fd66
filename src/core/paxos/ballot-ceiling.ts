import { type Ballot, ballot, type NodeId, roundOf } from "../base/ids.ts";
import { ROUND_JUMP_MAX } from "../base/limits.ts";

/**
 * The highest ballot that this node has seen, which its next ballot must exceed. Also the jam guard: one Prepare or
 * Reject with an absurdly high round would use up the rounds for all nodes, so a ballot that jumps too far is ignored.
 */
export class BallotCeiling {
  /** Only grows, and is at least the acceptor's promise. A restart resets it to that promise. */
  private _highest: Ballot;
  /** The last jump that was reported. */
  private _alarmed: Ballot | undefined;

  constructor(highest: Ballot) {
    this._highest = highest;
  }

  get highest(): Ballot {
    return this._highest;
  }

  isJump(heard: Ballot): boolean {
    return roundOf(heard) > roundOf(this._highest) + ROUND_JUMP_MAX;
  }

  /**
   * Call only with a ballot within the ceiling, or one that a quorum must have promised (from an Accept or a
   * heartbeat).
   */
  raise(heard: Ballot): void {
    if (heard > this._highest) this._highest = heard;
  }

  /** The smallest ballot of `self` in a round above every round seen so far. */
  next(self: NodeId): Ballot {
    return ballot(roundOf(this._highest) + 1, self);
  }

  /** Whether to raise an alarm about this jump. Its sender repeats it, but each jump is reported once. */
  shouldAlarm(jump: Ballot): boolean {
    if (this._alarmed === jump) return false;
    this._alarmed = jump;
    return true;
  }
}
