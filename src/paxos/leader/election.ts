import { BALLOT_ZERO, type Ballot, NOBODY, type NodeId, nodeOf } from "../../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MAX, ELECTION_TIMEOUT_MS_MIN } from "../../base/limits.ts";
import type { Random } from "../../base/seams.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { VoterSet } from "../membership/quorum.ts";

/** The time-out doubles with each ballot that failed, at most this many times. */
const BACK_OFFS_MAX = 2;

/** A node that is far behind leaves the election to a better one for this long, which covers that one's longest time-out. */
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
  readonly #configuration: Pick<Configuration, "quorum">;
  readonly #random: Random;
  #timeoutMs = ELECTION_TIMEOUT_MS_MAX;
  #deadlineMs = 0;
  #backOffs = 0;
  /**
   * When this node last heard a leader or promised a candidate. Its start counts as well, because the process
   * before it may have heard a leader.
   */
  #heardMs: number;
  #leaderBallot: Ballot = BALLOT_ZERO;
  #leaderHeardMs = Number.NEGATIVE_INFINITY;
  #preVote: PreVote | undefined;
  #gaveWayMs: number | undefined;

  constructor(configuration: Pick<Configuration, "quorum">, random: Random, nowMs: number) {
    this.#configuration = configuration;
    this.#random = random;
    this.#heardMs = nowMs;
    this.restart(nowMs);
    // The only voter has no leader to wait for.
    if (configuration.quorum.voters.length === 1) this.#deadlineMs = nowMs;
  }

  /** The ballot of the last leader heard; BALLOT_ZERO before the first. */
  get leaderBallot(): Ballot {
    return this.#leaderBallot;
  }

  /** The leader heard within the shortest time-out, or NOBODY. */
  leader(nowMs: number): NodeId {
    return nowMs - this.#leaderHeardMs < ELECTION_TIMEOUT_MS_MIN ? nodeOf(this.#leaderBallot) : NOBODY;
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this.#deadlineMs;
  }

  /** Call when a voter that is far ahead has been heard. True: this node must give up its ballot, if it has one. */
  giveWay(nowMs: number): boolean {
    if (this.#sinceGivingWayMs(nowMs) < GIVE_WAY_EVERY_MS) return false;
    this.#gaveWayMs = nowMs;
    this.#preVote = undefined;
    return true;
  }

  isGivingWay(nowMs: number): boolean {
    return this.#sinceGivingWayMs(nowMs) < GIVE_WAY_MS;
  }

  /** Waits for a whole new time-out from now on, and gives up a pre-vote under way. */
  restart(nowMs: number): void {
    const spread = ELECTION_TIMEOUT_MS_MAX - ELECTION_TIMEOUT_MS_MIN + 1;
    this.#timeoutMs = (ELECTION_TIMEOUT_MS_MIN + this.#random.below(spread)) * 2 ** this.#backOffs;
    this.#deadlineMs = nowMs + this.#timeoutMs;
    this.#preVote = undefined;
  }

  onLeaderHeard(ballot: Ballot, nowMs: number): void {
    this.#leaderBallot = ballot;
    this.#leaderHeardMs = nowMs;
    this.#heardMs = nowMs;
    if (this.#backOffs > 0 || this.#preVote !== undefined) {
      this.#backOffs = 0;
      this.restart(nowMs);
    } else {
      // This runs for every Accept, so it uses the last random time-out again.
      this.#deadlineMs = nowMs + this.#timeoutMs;
    }
  }

  /**
   * Call when this node has promised a candidate. The candidate gets one time-out to become leader, and the
   * old leader no longer counts.
   */
  onPromised(nowMs: number): void {
    this.#leaderHeardMs = Number.NEGATIVE_INFINITY;
    this.#heardMs = nowMs;
    this.restart(nowMs);
  }

  /** Gives up a pre-vote under way, because the old voters have granted it. */
  onMembership(nowMs: number): void {
    if (this.#preVote !== undefined) this.restart(nowMs);
  }

  onBallotFailed(nowMs: number): void {
    if (this.#backOffs < BACK_OFFS_MAX) this.#backOffs++;
    this.restart(nowMs);
  }

  onBallotWon(): void {
    this.#backOffs = 0;
    this.#preVote = undefined;
  }

  /** Whether a leader or a new candidate was heard so lately that no other node should stand. */
  hasRecentLeader(nowMs: number): boolean {
    return nowMs - this.#heardMs < ELECTION_TIMEOUT_MS_MIN;
  }

  startPreVote(ballot: Ballot, self: NodeId, nowMs: number): void {
    this.restart(nowMs);
    this.#preVote = { ballot, grantedBy: this.#configuration.quorum.bitOf(self) };
  }

  /** The ballot to prepare, once a quorum has granted the pre-vote for it. */
  get granted(): Ballot | undefined {
    const preVote = this.#preVote;
    if (preVote === undefined || !this.#configuration.quorum.isQuorum(preVote.grantedBy)) return undefined;
    return preVote.ballot;
  }

  onPreVoteGranted(voter: NodeId, ballot: Ballot): void {
    if (this.#preVote?.ballot !== ballot) return;
    this.#preVote.grantedBy |= this.#configuration.quorum.bitOf(voter);
  }

  #sinceGivingWayMs(nowMs: number): number {
    return nowMs - (this.#gaveWayMs ?? Number.NEGATIVE_INFINITY);
  }
}
