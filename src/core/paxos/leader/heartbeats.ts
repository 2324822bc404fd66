import type { Ballot, NodeId } from "../../base/ids.ts";
import type { QuorumSystem, VoterSet } from "../membership/quorum.ts";

/** A voter has promised a higher ballot, so the leader must verify that it still has a quorum. */
interface Challenge {
  promised: Ballot;
  /** The first round that was sent after the reject arrived. */
  readonly sinceRound: number;
  rejectedBy: VoterSet;
}

/**
 * The leader's heartbeat state. Heartbeats are sent in numbered rounds within a ballot. Tracks each voter's last
 * acknowledged round (for reads), and which voters rejected the ballot. Source: Ongaro 2014, "Consensus: bridging
 * theory and practice", 6.4.
 */
export class Heartbeats {
  private readonly _self: NodeId;
  private readonly _quorum: QuorumSystem;
  /** Indexed like the voters. Each only grows, and never exceeds `_round`. */
  private readonly _ackedRounds: number[];
  /** Only grows, so no two rounds of a ballot have the same number (I29). */
  private _round: number;
  /** Set by the first rejection and never cleared. Its ballot and its set of voters only grow. */
  private _challenge: Challenge | undefined;

  /** `lastRound` is the last round previously sent at this ballot. Late responses to it cannot confirm new rounds. */
  constructor(self: NodeId, quorum: QuorumSystem, lastRound: number) {
    this._self = self;
    this._quorum = quorum;
    this._round = lastRound;
    this._ackedRounds = quorum.voters.map(() => 0);
  }

  /** The last round sent; 0 before the first. */
  get round(): number {
    return this._round;
  }

  nextRound(): number {
    this._round++;
    return this._round;
  }

  onAck(voter: NodeId, round: number): void {
    const index = this._quorum.indexOf(voter);
    if (round <= this._round && round > (this._ackedRounds[index] ?? 0)) this._ackedRounds[index] = round;
  }

  /**
   * Whether a quorum, including this leader, has acknowledged `round` or a later one. Earlier rounds never count (I29).
   */
  isConfirmed(round: number): boolean {
    let set: VoterSet = this._quorum.bitOf(this._self);
    for (let index = 0; index < this._ackedRounds.length; index++)
      if ((this._ackedRounds[index] as number) >= round) set |= 1 << index;
    return this._quorum.isQuorum(set);
  }

  /** Records that a voter rejected this ballot. Returns true if the remaining voters no longer form a quorum. */
  onReject(voter: NodeId, promised: Ballot): boolean {
    this._challenge ??= { promised, sinceRound: this._round + 1, rejectedBy: 0 };
    if (promised > this._challenge.promised) this._challenge.promised = promised;
    this._challenge.rejectedBy |= this._quorum.bitOf(voter);
    return this._quorum.isBlocking(this._challenge.rejectedBy);
  }

  /**
   * Whether a voter has promised a higher ballot, but a quorum has since confirmed this one. Such a voter cannot follow
   * this leader until it prepares a higher ballot.
   */
  get isOvertakenByMinority(): boolean {
    return this._challenge !== undefined && this.isConfirmed(this._challenge.sinceRound);
  }
}
