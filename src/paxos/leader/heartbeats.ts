import type { Ballot, NodeId } from "../../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MIN } from "../../base/limits.ts";
import type { QuorumSystem, VoterSet } from "../membership/quorum.ts";

/** A voter has promised a higher ballot, so the leader has to find out whether a quorum still answers it. */
interface Challenge {
  promised: Ballot;
  /** The first round that was sent after the reject arrived. */
  readonly sinceRound: number;
  rejectedBy: VoterSet;
}

/**
 * The leader's side of heartbeats, which go out in numbered rounds of one ballot. Records which round each
 * voter has answered (for reads), when it was last heard (check-quorum), and which voters refuse. Source:
 * Ongaro 2014, "Consensus: bridging theory and practice", 6.2 and 6.4.
 */
export class Heartbeats {
  private readonly _self: NodeId;
  private readonly _quorum: QuorumSystem;
  private readonly _ackedRounds: number[];
  private readonly _heardMs: number[];
  private _graceMs: number;
  private _round: number;
  private _challenge: Challenge | undefined;

  /**
   * `lastRound` is the last round that was sent at this ballot earlier. A late answer to it confirms no new
   * round.
   */
  constructor(self: NodeId, quorum: QuorumSystem, start: { nowMs: number; lastRound: number }) {
    this._self = self;
    this._quorum = quorum;
    this._graceMs = start.nowMs;
    this._round = start.lastRound;
    this._ackedRounds = quorum.voters.map(() => 0);
    this._heardMs = quorum.voters.map(() => Number.NEGATIVE_INFINITY);
  }

  /** The last round sent; 0 before the first. */
  get round(): number {
    return this._round;
  }

  nextRound(): number {
    this._round++;
    return this._round;
  }

  onAck(voter: NodeId, round: number, nowMs: number): void {
    this.onHeard(voter, nowMs);
    const index = this._quorum.indexOf(voter);
    if (round <= this._round && round > (this._ackedRounds[index] ?? 0)) this._ackedRounds[index] = round;
  }

  onHeard(voter: NodeId, nowMs: number): void {
    this._heardMs[this._quorum.indexOf(voter)] = nowMs;
  }

  /**
   * Whether a quorum, this leader included, has answered `round` or a later one. Answers to earlier rounds
   * never count (I29).
   */
  isConfirmed(round: number): boolean {
    return this._isQuorumAbove(this._ackedRounds, round - 1);
  }

  heardMs(voter: NodeId): number {
    return this._heardMs[this._quorum.indexOf(voter)] ?? Number.NEGATIVE_INFINITY;
  }

  /** Whether a quorum was heard of within one time-out. Only then may this leader serve. */
  isFresh(nowMs: number): boolean {
    return this._isQuorumAbove(this._heardMs, nowMs - ELECTION_TIMEOUT_MS_MIN);
  }

  /** Whether this leader has not heard from a quorum for a whole time-out since it started or last resumed. */
  isAbandoned(nowMs: number): boolean {
    return nowMs - this._graceMs > ELECTION_TIMEOUT_MS_MIN && !this.isFresh(nowMs);
  }

  /**
   * Call after a pause of this process: nothing heard before it counts. The voters get one time-out to answer
   * again.
   */
  forgetHeard(nowMs: number): void {
    this._heardMs.fill(Number.NEGATIVE_INFINITY);
    this._graceMs = nowMs;
  }

  /**
   * Notes that a voter has refused this ballot. True when the voters that have not refused are no quorum any
   * more.
   */
  onReject(voter: NodeId, promised: Ballot): boolean {
    this._challenge ??= { promised, sinceRound: this._round + 1, rejectedBy: 0 };
    if (promised > this._challenge.promised) this._challenge.promised = promised;
    this._challenge.rejectedBy |= this._quorum.bitOf(voter);
    return this._quorum.isBlocking(this._challenge.rejectedBy);
  }

  /**
   * Whether a voter has promised a higher ballot while a quorum has still answered this one since. Such a
   * voter cannot follow this leader until it prepares a higher ballot.
   */
  get isOvertakenByMinority(): boolean {
    return this._challenge !== undefined && this.isConfirmed(this._challenge.sinceRound);
  }

  /** Whether this leader, and the voters whose mark is above `floor`, are a quorum. */
  private _isQuorumAbove(marks: readonly number[], floor: number): boolean {
    let set: VoterSet = this._quorum.bitOf(this._self);
    for (let index = 0; index < marks.length; index++)
      if ((marks[index] as number) > floor) set |= 1 << index;
    return this._quorum.isQuorum(set);
  }
}
