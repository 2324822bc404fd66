import { BALLOT_ZERO, type Ballot, NOBODY, type NodeId, nodeOf } from "../../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MAX, ELECTION_TIMEOUT_MS_MIN } from "../../base/limits.ts";
import type { Random } from "../../base/seams.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { VoterSet } from "../membership/quorum.ts";

/** The time-out doubles with each ballot that failed, at most this many times. */
const BACK_OFFS_MAX = 2;

/**
 * A node that is far behind does not stand for this long, so that a better one can win. The time covers the other's
 * longest time-out.
 */
const GIVE_WAY_MS = (2 ** BACK_OFFS_MAX + 1) * ELECTION_TIMEOUT_MS_MAX;
/** The better node may be unable to lead. So a node gives way only once in this time, and may lead in between. */
const GIVE_WAY_EVERY_MS = 10 * GIVE_WAY_MS;

interface PreVote {
  readonly ballot: Ballot;
  grantedBy: VoterSet;
}

/**
 * Decides when this node should prepare a ballot. This affects liveness only, never safety. A node stands
 * when it has heard no leader for a random time, and a quorum has heard none either (pre-vote). Source:
 * Ongaro 2014, 3.4 (random time-outs), 9.6 (pre-vote).
 */
export class Election {
  private readonly _configuration: Pick<Configuration, "quorum">;
  private readonly _random: Random;
  private _timeoutMs = ELECTION_TIMEOUT_MS_MAX;
  private _deadlineMs = 0;
  private _backOffs = 0;
  /**
   * When this node last heard a leader or promised a candidate. Its start counts as well, because the process
   * before it may have heard a leader.
   */
  private _heardMs: number;
  private _leaderBallot: Ballot = BALLOT_ZERO;
  private _leaderHeardMs = Number.NEGATIVE_INFINITY;
  private _preVote: PreVote | undefined;
  private _gaveWayMs: number | undefined;

  constructor(configuration: Pick<Configuration, "quorum">, random: Random, nowMs: number) {
    this._configuration = configuration;
    this._random = random;
    this._heardMs = nowMs;
    this.restart(nowMs);
    // The only voter has no leader to wait for.
    if (configuration.quorum.voters.length === 1) this._deadlineMs = nowMs;
  }

  /** The ballot of the last leader heard; BALLOT_ZERO before the first. */
  get leaderBallot(): Ballot {
    return this._leaderBallot;
  }

  /** The leader heard within the shortest time-out, or NOBODY. */
  leader(nowMs: number): NodeId {
    return nowMs - this._leaderHeardMs < ELECTION_TIMEOUT_MS_MIN ? nodeOf(this._leaderBallot) : NOBODY;
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this._deadlineMs;
  }

  /** Call when a voter that is far ahead has been heard. True: this node must give up its ballot, if it has one. */
  giveWay(nowMs: number): boolean {
    if (this._sinceGivingWayMs(nowMs) < GIVE_WAY_EVERY_MS) return false;
    this._gaveWayMs = nowMs;
    this._preVote = undefined;
    return true;
  }

  isGivingWay(nowMs: number): boolean {
    return this._sinceGivingWayMs(nowMs) < GIVE_WAY_MS;
  }

  /** Waits for a whole new time-out from now on, and gives up a pre-vote under way. */
  restart(nowMs: number): void {
    const spread = ELECTION_TIMEOUT_MS_MAX - ELECTION_TIMEOUT_MS_MIN + 1;
    this._timeoutMs = (ELECTION_TIMEOUT_MS_MIN + this._random.below(spread)) * 2 ** this._backOffs;
    this._deadlineMs = nowMs + this._timeoutMs;
    this._preVote = undefined;
  }

  onLeaderHeard(ballot: Ballot, nowMs: number): void {
    this._leaderBallot = ballot;
    this._leaderHeardMs = nowMs;
    this._heardMs = nowMs;
    if (this._backOffs > 0 || this._preVote !== undefined) {
      this._backOffs = 0;
      this.restart(nowMs);
    } else {
      // This runs for every Accept, so it uses the last random time-out again.
      this._deadlineMs = nowMs + this._timeoutMs;
    }
  }

  /**
   * Call when this node has promised a candidate. The candidate gets one time-out to become leader, and the
   * old leader no longer counts.
   */
  onPromised(nowMs: number): void {
    this._leaderHeardMs = Number.NEGATIVE_INFINITY;
    this._heardMs = nowMs;
    this.restart(nowMs);
  }

  /** Gives up a pre-vote under way, because the old voters have granted it. */
  onMembership(nowMs: number): void {
    if (this._preVote !== undefined) this.restart(nowMs);
  }

  onBallotFailed(nowMs: number): void {
    if (this._backOffs < BACK_OFFS_MAX) this._backOffs++;
    this.restart(nowMs);
  }

  onBallotWon(): void {
    this._backOffs = 0;
    this._preVote = undefined;
  }

  /** Whether a leader or a new candidate was heard so lately that no other node should stand. */
  hasRecentLeader(nowMs: number): boolean {
    return nowMs - this._heardMs < ELECTION_TIMEOUT_MS_MIN;
  }

  startPreVote(ballot: Ballot, self: NodeId, nowMs: number): void {
    this.restart(nowMs);
    this._preVote = { ballot, grantedBy: this._configuration.quorum.bitOf(self) };
  }

  /** The ballot to prepare, once a quorum has granted the pre-vote for it. */
  get granted(): Ballot | undefined {
    const preVote = this._preVote;
    if (preVote === undefined || !this._configuration.quorum.isQuorum(preVote.grantedBy)) return undefined;
    return preVote.ballot;
  }

  onPreVoteGranted(voter: NodeId, ballot: Ballot): void {
    if (this._preVote?.ballot !== ballot) return;
    this._preVote.grantedBy |= this._configuration.quorum.bitOf(voter);
  }

  private _sinceGivingWayMs(nowMs: number): number {
    return nowMs - (this._gaveWayMs ?? Number.NEGATIVE_INFINITY);
  }
}
