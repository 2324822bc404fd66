import type { Ballot, NodeId, Slot } from "../../base/ids.ts";
import { HEARTBEAT_MS, IN_FLIGHT_SLOTS_MAX, TICK_MS } from "../../base/limits.ts";
import { type Fitness, isClearlyFitter, isUnfit, type QuorumSpace } from "../fitness.ts";
import type { Truncation } from "../log/truncation.ts";
import type { ChangeRefusal } from "../membership/change-refusal.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { Membership } from "../membership/membership.ts";
import type { MembershipCodec, MembershipEntry } from "../membership/membership-entry.ts";
import { type HeartbeatAckMessage, NO_ROUND, type Progress, type PromiseMessage } from "../messages.ts";
import type { Value } from "../value.ts";
import type { Successor } from "./best-leader.ts";
import { Followers } from "./followers.ts";
import { HandOver } from "./hand-over.ts";
import { HeartbeatPace } from "./heartbeat-pace.ts";
import { Heartbeats } from "./heartbeats.ts";
import { LeaderLease, type LeaseGrants } from "./lease.ts";
import { MembershipChange, type MembershipChangeLeader } from "./membership-change.ts";
import { PhaseTwo, type PhaseTwoDeps, type Recovery } from "./phase-two.ts";
import { type LeaderPosition, ReadIndex } from "./read-index.ts";
import { Repair } from "./repair.ts";

/** A heartbeat round that is due within this time replaces an announcement. */
const ROUND_EARLY_MS = 2 * TICK_MS;
/** Announcements and the answers to Accepts show who is alive. Rounds may then be this far apart, unless they renew a lease. */
const ROUND_MS_MAX = 3 * HEARTBEAT_MS;
/**
 * After this many back-to-back slots, the leader is considered fully loaded. The chosen watermark is then piggybacked
 * on the next Accept, and announcements wait for a gap. This saves a third of the datagrams for sequential writes.
 */
export const FULL_LOAD = { slots: 64, gapMs: 5 };

export interface LeadershipDeps extends PhaseTwoDeps {
  readonly truncation: Truncation;
  readonly grants: LeaseGrants;
  readonly configuration: Configuration;
  readonly codec: MembershipCodec;
  readonly electionTimeoutMs: number;
  readonly periodMsMax: number;
}

/** The initial state of a new leader. */
export interface LeadershipStart extends Recovery {
  readonly nowMs: number;
  /** The last heartbeat round sent at this ballot, under an older membership; 0 when none was. */
  readonly lastRound: number;
}

/** The proposer's next action after `settle`. */
export type LeadershipStep = "continue" | "prepare-again" | "recover-more";

/** One node's leadership at one ballot: phase 2, heartbeats, reads, leadership transfer and membership changes. */
export class Leadership implements LeaderPosition, MembershipChangeLeader {
  readonly ballot: Ballot;
  private readonly _deps: LeadershipDeps;
  private readonly _phaseTwo: PhaseTwo;
  private readonly _heartbeats: Heartbeats;
  private readonly _pace: HeartbeatPace;
  private readonly _reads: ReadIndex;
  private readonly _repair: Repair;
  private readonly _handOver = new HandOver();
  /** Scoped to this object, so leases granted by other voters or under another membership do not apply. */
  private readonly _lease: LeaderLease;
  private readonly _followers: Followers;
  private readonly _change: MembershipChange;
  /** The configuration's count at the start. Once that has changed, the proposer replaces this object. */
  private readonly _entriesLearned: number;
  /** The time of the latest step. It never decreases, and the times below never exceed it. */
  private _nowMs: number;
  /** When the last heartbeat of each kind was sent. */
  private _announcementMs = Number.NEGATIVE_INFINITY;
  private _roundMs = Number.NEGATIVE_INFINITY;
  /** Time of the last proposal, and the number of back-to-back proposals. */
  private _proposedMs = Number.NEGATIVE_INFINITY;
  private _slotsInRow = 0;
  /** Set once, after the first entry of this leadership is chosen. */
  private _isServingNoticed = false;

  constructor(ballot: Ballot, deps: LeadershipDeps, start: LeadershipStart) {
    const { nowMs, lastRound } = start;
    this.ballot = ballot;
    this._deps = deps;
    this._nowMs = nowMs;
    this._phaseTwo = new PhaseTwo(ballot, deps, start, nowMs);
    this._heartbeats = new Heartbeats(deps.self, deps.quorum, lastRound);
    this._pace = new HeartbeatPace(deps.periodMsMax);
    this._entriesLearned = deps.configuration.entriesLearned;
    this._followers = new Followers(deps.self, deps.electionTimeoutMs, nowMs);
    this._change = new MembershipChange({ ...deps, followers: this._followers });
    this._reads = new ReadIndex(deps.self, deps.outbox);
    this._lease = new LeaderLease(deps.self, deps.quorum);
    this._repair = new Repair(ballot, deps, nowMs);
  }

  get isServing(): boolean {
    return this.isServingAt(this._nowMs);
  }

  /**
   * Whether an entry of this ballot is chosen, and a quorum was heard from within one timeout before `nowMs`.
   */
  isServingAt(nowMs: number): boolean {
    return this._phaseTwo.isSettled && this._followers.hasQuorum(this._deps.quorum, nowMs);
  }

  /**
   * Lease expiry on the local clock; 0 without a lease. The lease ends before leadership is transferred or another
   * ballot is promised (I26).
   */
  get leaseUntilMs(): number {
    const { acceptor } = this._deps;
    if (!this._phaseTwo.isSettled || this._handOver.isSent || acceptor.promised !== this.ballot) return 0;
    return Math.max(0, this._lease.untilMs);
  }

  get isLeased(): boolean {
    return this._nowMs < this.leaseUntilMs;
  }

  get chosen(): Slot {
    return this._deps.log.learned;
  }

  /** See `PhaseTwo.visible`. */
  get visible(): Slot {
    return this._phaseTwo.visible;
  }

  /**
   * Whether a follower could use this node's vote. Reads wait until a slot with a shared vote is chosen, so they would lose
   * the benefit of a lease, and would stop if no follower could store that slot.
   */
  get mayShareVotes(): boolean {
    const { quorum, grants } = this._deps;
    return quorum.threshold === 2 && grants.settingMs === 0 && this._followers.areAllFit(quorum, this._nowMs);
  }

  get inFlight(): number {
    return this._phaseTwo.inFlight;
  }

  /** When the next heartbeat is due. */
  get dueMs(): number {
    return Math.min(this._roundDueMs(), this._announcementDueMs());
  }

  get periodMs(): number {
    return this._pace.periodMs;
  }

  /** The last heartbeat round sent. */
  get round(): number {
    return this._heartbeats.round;
  }

  /**
   * Whether this ballot may continue under another membership. Nothing proposed at this ballot may lie above
   * the learned watermark, because a second phase 1 could propose another value there (I5), and leadership must not have
   * been transferred.
   */
  get canGoOn(): boolean {
    return this._phaseTwo.next <= this._deps.log.learned && !this._handOver.isUnderWay;
  }

  get isOverruled(): boolean {
    return this._phaseTwo.isOverruled;
  }

  get isHandingOver(): boolean {
    return this._handOver.isUnderWay;
  }

  get isDrained(): boolean {
    return this._phaseTwo.inFlight === 0 && this._phaseTwo.next === this.chosen;
  }

  /** See `Followers.quorumSpace`. */
  get quorumSpace(): QuorumSpace {
    return this._followers.quorumSpace(this._deps.quorum, this._nowMs);
  }

  /** Whether `voter` would have to transfer leadership to a healthier voter. `own` is this leader's fitness. */
  mustStepAside(voter: NodeId, own: Fitness): boolean {
    const fitness = voter === this._deps.self ? own : this._followers.fitness(voter);
    return isUnfit(fitness) && (isClearlyFitter(own, fitness) || this._fitterThan(fitness, own).length > 0);
  }

  /** The voters that can take over at once. `own` is this leader's fitness. */
  successors(own: Fitness): readonly Successor[] {
    const { quorum } = this._deps;
    if (!this.isServing || this._handOver.isUnderWay || this._change.isUnderWay) return [];
    if (!this._followers.canElect(quorum, own, this._nowMs)) return [];
    return this._followers.successors(quorum, this.chosen - IN_FLIGHT_SLOTS_MAX, this._nowMs);
  }

  proposeMembership(entry: MembershipEntry): void {
    this._phaseTwo.propose({ kind: "membership", bytes: this._deps.codec.encode(entry) }, this._nowMs);
  }

  canPropose(bytes: number): boolean {
    return this._followers.hasQuorum(this._deps.quorum, this._nowMs) && this.isOpen(bytes);
  }

  /**
   * Whether proposing is allowed, apart from contact with a quorum, which may be lost between `canPropose` and
   * `propose`.
   */
  isOpen(bytes: number): boolean {
    if (!this._phaseTwo.isSettled || this._handOver.isUnderWay || this._change.isUnderWay) return false;
    return this._phaseTwo.hasCapacity(bytes);
  }

  propose(value: Value, sharesVote?: boolean): Slot {
    this._slotsInRow = this._nowMs - this._proposedMs < FULL_LOAD.gapMs ? this._slotsInRow + 1 : 1;
    this._proposedMs = this._nowMs;
    return this._phaseTwo.propose(value, this._nowMs, sharesVote);
  }

  /** Returns the reason for rejecting a change to `next`, if any. */
  changeRefusal(next: Membership): ChangeRefusal | undefined {
    return this._change.isUnderWay ? "busy" : this._change.refusal(next, this, this._nowMs);
  }

  beginChange(next: Membership): void {
    this._change.begin(next, this._nowMs);
  }

  /** `held` is the follower's ballot at the time of the request, which then counts as a heartbeat response (I29). */
  read(from: NodeId, id: number, held?: Ballot): void {
    const { quorum, self } = this._deps;
    const isConfirmed = held === this.ballot && quorum.isQuorumOfTwo(self, from);
    if (isConfirmed && this.isServing) this._reads.answerVoter(from, id, this);
    else this._reads.ask(from, id, this._nowMs);
  }

  onAccepted(from: NodeId, slots: readonly Slot[], progress: Progress): void {
    this._followers.note(from, progress, this._nowMs);
    if (!this._deps.quorum.isVoter(from)) return;
    this._phaseTwo.onAccepted(from, slots);
  }

  onHeartbeatAck(from: NodeId, { round, granted, progress, periodMsMax }: HeartbeatAckMessage): void {
    this._followers.note(from, progress, this._nowMs, this.periodMs);
    if (progress.learned >= this.chosen && !progress.lacksState) this._pace.allow(from, periodMsMax);
    if (!this._deps.quorum.isVoter(from)) return;
    this._heartbeats.onAck(from, round);
    if (granted) this._lease.onGranted(from, round);
  }

  /** Returns true if the remaining voters no longer form a quorum. Otherwise the next round verifies the quorum. */
  onReject(from: NodeId, promised: Ballot): boolean {
    if (!this._deps.quorum.isVoter(from) || promised <= this.ballot) return false;
    return this._heartbeats.onReject(from, promised);
  }

  /** Handles a page requested for log repair. Any other promise at this ballot is late. */
  onPromise(from: NodeId, page: PromiseMessage): void {
    this._repair.onPromise(from, page);
  }

  onDurable(sequence: number): void {
    this._phaseTwo.onDurable(sequence);
    if (this.mayShareVotes) this._phaseTwo.shareVotes();
  }

  onPause(): void {
    this._followers.onPause(this._nowMs);
  }

  /** Returns true if this leader must step down because it has not heard from a quorum for too long. */
  onTick(): boolean {
    if (this._followers.hasLostQuorum(this._deps.quorum, this._nowMs)) return true;
    this._phaseTwo.resend(this._nowMs);
    this._reads.expire(this._nowMs - this._deps.electionTimeoutMs);
    this._repair.onTick(this._nowMs);
    if (this._nowMs >= this._roundDueMs()) this.startRound();
    return false;
  }

  onStep(nowMs: number): void {
    this._nowMs = nowMs;
  }

  /** Starts a leadership transfer to `target`, or by default to the best responsive voter. Does nothing if that is impossible. */
  beginHandOver(target: NodeId | undefined, costMs = 0): void {
    const chosen = target ?? this._followers.best(this._deps.configuration.quorum.voters, this._nowMs);
    if (!this.isServing || chosen === undefined || chosen === this._deps.self) return;
    if (!this._deps.quorum.isVoter(chosen) || this._followers.lacksState(chosen) || this._change.isUnderWay)
      return;
    this._handOver.begin(chosen, this._nowMs, costMs);
    this.startRound();
  }

  settle(): LeadershipStep {
    if (this._hasWork()) this._pace.quicken();
    this._phaseTwo.settle(this._nowMs);
    // A membership entry was just learned. The voters may have changed, so earlier responses no longer count.
    if (this._deps.configuration.entriesLearned !== this._entriesLearned) return "continue";
    if (this._phaseTwo.needsReports) return "recover-more";
    if (!this._isServingNoticed && this._phaseTwo.isSettled) {
      this._isServingNoticed = true;
      this._deps.outbox.notice({ kind: "serving", ballot: this.ballot });
    }
    if (this._heartbeats.isOvertakenByMinority) return "prepare-again";
    if (this._settleHandOver() === "prepare-again") return "prepare-again";
    this._reads.settle(this, this._nowMs);
    this._change.settle(this, this._nowMs);
    if (this._nowMs >= this._announcementDueMs()) this.announce();
    return "continue";
  }

  /** Sends one heartbeat round to all members and returns its number. */
  startRound(): number {
    const { truncation, configuration, grants } = this._deps;
    const round = this._heartbeats.nextRound();
    const leaseMs = grants.settingMs;
    this._lease.onRound(round, leaseMs, this._nowMs);
    const { others: members } = configuration;
    truncation.onEverywhere(this._followers.stateDurableEverywhere(members, truncation.stateDurable));
    this._roundMs = this._nowMs;
    if (this._hasWork()) this._pace.quicken();
    else this._pace.slowDown(members, leaseMs);
    this._sendHeartbeat(round, leaseMs);
    return round;
  }

  /** Announces the chosen watermark, unless the members already know it. */
  announce(): void {
    if (!this._phaseTwo.isUnannounced) return;
    this._announcementMs = this._nowMs;
    // A leadership transfer waits for the target to confirm that it has caught up.
    const wantsAnswers = this.isHandingOver || this._nowMs >= this._roundDueMs() - ROUND_EARLY_MS;
    if (wantsAnswers) this.startRound();
    else this._sendHeartbeat(NO_ROUND, 0);
  }

  isConfirmed(round: number): boolean {
    return this._heartbeats.isConfirmed(round);
  }

  /** Asks the best follower to campaign immediately, because a chosen entry removed this node from the voters. */
  resign(): void {
    const target = this._followers.best(this._deps.configuration.quorum.voters, this._nowMs);
    if (target === undefined || this._handOver.isUnderWay) return;
    this._deps.outbox.send(target, { kind: "hand-over", ballot: this.ballot, chosen: this.chosen });
  }

  /** Call when leadership ends. Rejects pending read index requests. */
  end(): void {
    this._reads.refuseAll();
  }

  private _hasWork(): boolean {
    const { settled, epoch } = this._deps.configuration;
    // If a read's heartbeat round is lost, only the next round can confirm it.
    if (this._reads.isWaiting && !this.isLeased) return true;
    return this.inFlight > 0 || this.isHandingOver || this._change.isUnderWay || settled !== epoch;
  }

  private _roundDueMs(): number {
    if (this.periodMs > HEARTBEAT_MS) return this._roundMs + this.periodMs;
    const periodMs = this._deps.grants.settingMs > 0 ? HEARTBEAT_MS : ROUND_MS_MAX;
    return Math.min(Math.max(this._roundMs, this._announcementMs) + HEARTBEAT_MS, this._roundMs + periodMs);
  }

  /** While slots are in flight, the watermark is sent with the next Accept, or once the last of them is chosen. */
  private _announcementDueMs(): number {
    if (this._phaseTwo.inFlight > 0 || !this._phaseTwo.isUnannounced) return Number.POSITIVE_INFINITY;
    return this._slotsInRow < FULL_LOAD.slots ? this._nowMs : this._proposedMs + FULL_LOAD.gapMs;
  }

  private _sendHeartbeat(round: number, leaseMs: number): void {
    const { truncation, log, learner, others, outbox, configuration } = this._deps;
    this._phaseTwo.onAnnounced();
    outbox.broadcast(others, {
      kind: "heartbeat",
      ballot: this.ballot,
      round,
      chosen: log.learned,
      digest: learner.digest,
      durableEverywhere: truncation.everywhere,
      serving: this.isServing,
      leaseMs,
      settled: configuration.settled,
      ...(this.periodMs > HEARTBEAT_MS && { periodMs: this.periodMs }),
    });
  }

  private _settleHandOver(): LeadershipStep {
    if (!this._handOver.isUnderWay) return "continue";
    const { target } = this._handOver;
    const isReady = this._phaseTwo.inFlight === 0 && this._followers.learned(target) >= this.chosen;
    switch (this._handOver.advance(isReady, this._nowMs)) {
      case "prepare-again":
        return "prepare-again";
      case "send":
        this._deps.outbox.send(target, { kind: "hand-over", ballot: this.ballot, chosen: this.chosen });
        return "continue";
      case "nothing":
        return "continue";
    }
  }

  private _fitterThan(fitness: Fitness, own: Fitness): readonly NodeId[] {
    const { quorum } = this._deps;
    const canElect = this._followers.canElect(quorum, own, this._nowMs);
    return canElect ? this._followers.fitterThan(fitness, quorum, this._nowMs) : [];
  }
}
