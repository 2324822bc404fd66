/**
 * Any member may safely prepare a ballot at any time. But each new ballot deposes the leader, so elections should start
 * promptly after a leader failure and rarely otherwise.
 *
 * A node waits until its failure detector suspects the leader. It then asks the voters whether they do too. This
 * *pre-vote* changes no state, so a partitioned or rejoining member cannot depose a leader that the others can still
 * reach. Only with a quorum of grants does the node prepare its ballot (`proposer.ts`).
 *
 * Two nodes may campaign simultaneously, and then the higher ballot wins. Randomized timeouts make that rare, and a
 * node backs off after a failed ballot. A lagging node defers to one that can serve sooner. All of this affects only
 * liveness. Source: Ongaro 2014, 3.4 (random timeouts), 9.6 (pre-vote).
 */
import { BALLOT_ZERO, type Ballot, NOBODY, type NodeId, nodeOf } from "../../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MIN, HEARTBEAT_MS } from "../../base/limits.ts";
import type { Random } from "../../base/seams.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { VoterSet } from "../membership/quorum.ts";
import { FailureDetector } from "./failure-detector.ts";

/** Maximum jitter, as a fraction of the timeout. A small value suffices, because Paxos has no split votes. */
const SPREAD = 0.1;
/** Backoff multiplier after a failed ballot. */
const BACK_OFF = 2;
/** Two promises are written sequentially, and each may wait for an earlier commit. */
const ELECTION_COMMITS = 4;
/** Pre-vote retry interval once the leader's port has refused a packet. By then, other voters may have seen a refusal too. */
const RETRY_MS = HEARTBEAT_MS;

/** A node that is far behind does not campaign for this many timeouts, so that a better one can win after a back-off. */
const GIVE_WAY_TIMEOUTS = BACK_OFF + 1;
/** The better node may be unable to lead, so a node defers only once in this many timeouts and may lead in between. */
const GIVE_WAY_EVERY_TIMEOUTS = 10 * GIVE_WAY_TIMEOUTS;

interface PreVote {
  readonly ballot: Ballot;
  grantedBy: VoterSet;
}

/**
 * Decides when this node should prepare a ballot, and whether it grants other nodes' pre-votes.
 */
export class Election {
  private readonly _configuration: Pick<Configuration, "quorum">;
  private readonly _random: Random;
  /** Monitors the leader. Reset on each promise to a candidate, giving it one timeout to win. */
  private readonly _detector: FailureDetector;
  /**
   * Process start time, cleared on first contact with a leader or candidate. Until then there is no known leader that
   * might just be slow, so the minimum timeout applies.
   */
  private _startedMs: number | undefined;
  /** The randomized timeout, including any backoff. Only `restart` draws it. */
  private _waitMs = 0;
  /** No pre-vote starts before this time. A refused packet moves it to the present. */
  private _deadlineMs = 0;
  /** Set from a failed ballot until a leader is heard or a ballot is won. */
  private _hasFailed = false;
  /** May decrease: a heartbeat causes no promise, so an older leader's can still follow it. */
  private _leaderBallot: Ballot = BALLOT_ZERO;
  /** Its grants are from the current voters. Every `restart` drops it, and so do a pause and giving way. */
  private _preVote: PreVote | undefined;
  /** When this node last deferred to another. Successive values are GIVE_WAY_EVERY_TIMEOUTS or more apart. */
  private _gaveWayMs: number | undefined;
  /** An ineligible node waits one more timeout before it campaigns, so that an eligible node goes first. */
  isUnfit = false;
  /** Local commit latency while a candidate collects promises. The candidate waits for several in sequence. */
  commitMs = 0;

  constructor(
    configuration: Pick<Configuration, "quorum">,
    random: Random,
    timeoutMs: number,
    nowMs: number,
  ) {
    this._configuration = configuration;
    this._random = random;
    this._detector = new FailureDetector(timeoutMs, nowMs);
    this._startedMs = nowMs;
    this.restart(nowMs);
    // A sole voter has no leader to wait for.
    if (configuration.quorum.voters.length === 1) this._deadlineMs = nowMs;
  }

  /** The last known leader's ballot; initially BALLOT_ZERO. */
  get leaderBallot(): Ballot {
    return this._leaderBallot;
  }

  /** The last known leader, or NOBODY if it is suspected. */
  leader(nowMs: number): NodeId {
    const leader = nodeOf(this._leaderBallot);
    return this._detector.trusts(leader, nowMs) ? leader : NOBODY;
  }

  /** When to probe the leader or start a campaign. Without a leader, this follows the heartbeat interval. */
  dueMs(mayStand: boolean, nowMs: number): number {
    const beatMs = this._detector.overdueMs(this.leader(nowMs)) ?? nowMs + HEARTBEAT_MS;
    return mayStand && !this.isGivingWay(nowMs) ? Math.min(beatMs, this._standMs()) : beatMs;
  }

  /** Whether a leader probe is due. */
  takeProbe(nowMs: number): boolean {
    return this._detector.takeProbe(this.leader(nowMs), nowMs);
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this._standMs();
  }

  /** Call on hearing from a voter that is far ahead. Returns true if this node must abandon its ballot, if it has one. */
  giveWay(nowMs: number): boolean {
    if (this._timeoutsSinceGivingWay(nowMs) < GIVE_WAY_EVERY_TIMEOUTS) return false;
    this._gaveWayMs = nowMs;
    this._preVote = undefined;
    return true;
  }

  isGivingWay(nowMs: number): boolean {
    return this._timeoutsSinceGivingWay(nowMs) < GIVE_WAY_TIMEOUTS;
  }

  /** Restarts the election timeout and abandons any pre-vote in progress. */
  restart(nowMs: number): void {
    const timeoutMs = this._startedMs === undefined ? this._detector.timeoutMs : ELECTION_TIMEOUT_MS_MIN;
    const spreadMs = this._random.below(Math.ceil(SPREAD * timeoutMs));
    this._waitMs = (timeoutMs + spreadMs) * (this._hasFailed ? BACK_OFF : 1);
    this._deadlineMs = nowMs + this._waitMs;
    this._preVote = undefined;
  }

  onLeaderHeard(ballot: Ballot, nowMs: number, periodMs?: number): void {
    this._leaderBallot = ballot;
    this._detector.onHeard(nodeOf(ballot), nowMs, periodMs);
    if (this._hasFailed || this._preVote !== undefined || this._startedMs !== undefined) {
      this._startedMs = undefined;
      this._hasFailed = false;
      this.restart(nowMs);
    } else {
      // This runs for every Accept, so it reuses the last random timeout.
      this._deadlineMs = nowMs + this._waitMs;
    }
  }

  /** Call when the leader's port has refused a packet. Triggers an immediate pre-vote. */
  onLeaderRefused(nowMs: number): void {
    this._detector.onRefused(nodeOf(this._leaderBallot));
    this._deadlineMs = nowMs;
  }

  /** Call after a process pause, which must not count as leader silence. Any pre-vote grants are stale by now. */
  onPause(pauseMs: number): void {
    this._deadlineMs += pauseMs;
    this._preVote = undefined;
  }

  /**
   * Call when this node has promised a candidate. The candidate gets one timeout to become leader, and the
   * old leader no longer counts.
   */
  onPromised(nowMs: number): void {
    this._startedMs = undefined;
    this._detector.reset(nowMs);
    this.restart(nowMs);
  }

  /** Abandons any pre-vote in progress, because its grants came from the old voters. */
  onMembership(nowMs: number): void {
    if (this._preVote !== undefined) this.restart(nowMs);
  }

  onBallotFailed(nowMs: number): void {
    this._hasFailed = true;
    this.restart(nowMs);
  }

  onBallotWon(): void {
    this._hasFailed = false;
    this._preVote = undefined;
  }

  /**
   * Whether a leader or a new candidate is trusted, so that `candidate` should not campaign. The leader itself is
   * exempt, because it requests a pre-vote only after stepping down or restarting.
   */
  objectsTo(candidate: NodeId, nowMs: number): boolean {
    if (this._startedMs !== undefined) return nowMs - this._startedMs < ELECTION_TIMEOUT_MS_MIN;
    const leader = this.leader(nowMs);
    if (leader !== NOBODY) return leader !== candidate;
    return !this._detector.hasWaited(nowMs) && !this._hasProof(nowMs);
  }

  startPreVote(ballot: Ballot, self: NodeId, nowMs: number): void {
    this.restart(nowMs);
    if (this._hasProof(nowMs)) this._deadlineMs = nowMs + RETRY_MS;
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

  private _standMs(): number {
    const isLate = this.isUnfit && this._configuration.quorum.voters.length > 1;
    return this._deadlineMs + ELECTION_COMMITS * this.commitMs + (isLate ? this._detector.timeoutMs : 0);
  }

  private _hasProof(nowMs: number): boolean {
    return this._detector.hasProof(nodeOf(this._leaderBallot), nowMs);
  }

  private _timeoutsSinceGivingWay(nowMs: number): number {
    return (nowMs - (this._gaveWayMs ?? Number.NEGATIVE_INFINITY)) / this._detector.timeoutMs;
  }
}
