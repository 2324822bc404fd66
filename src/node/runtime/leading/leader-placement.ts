// Leader placement for one group. After each survey round (`survey.ts`), the leader evaluates the placement rule
// (`core/paxos/leader/best-leader.ts`) and transfers leadership once the recommendation is stable (`recommendation.ts`), to a
// member that need not wait (`transfer-backoff.ts`). An ineligible leader acts at once. The former leader then announces the reason
// to all members, and its successor reverts the transfer if requests have become much slower (`transfer-check.ts`).

import { NOBODY, type NodeId } from "../../../core/base/ids.ts";
import type { LeaderPolicy } from "../../../core/base/leader-policy.ts";
import type { Input } from "../../../core/paxos/effects.ts";
import { type Fitness, isUnfit } from "../../../core/paxos/fitness.ts";
import {
  betterLeader,
  type Contender,
  type Contest,
  isExplainedByCost,
  isSound,
  type Successor,
} from "../../../core/paxos/leader/best-leader.ts";
import { handOverMsMax } from "../../../core/paxos/leader/hand-over.ts";
import { type WriteCost, writeCostUnder } from "../../../core/paxos/leader/write-cost.ts";
import { encodeLeadMove, type LeadMove } from "../../../core/wire/members/leading-codec.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Notices } from "../replica/notices.ts";
import { LASTING_MS_MIN, Recommendation } from "./recommendation.ts";
import type { Survey } from "./survey.ts";
import { TransferBackoff } from "./transfer-backoff.ts";
import { type Harm, TransferCheck } from "./transfer-check.ts";

/** A slow disk counts only while there are writes, because nothing else refreshes the measurement. */
const WRITE_AGE_MS_MAX = 5_000;
/** A leader that is slow this soon after a transfer has been slow from the start. */
const RECENT_MS = 6_000;
/** A streak of transfers ends after this long without another. Doubles with each transfer, to outlast the backoff. */
const STREAK_MS = 10 * 60_000;
const STREAK_MAX = 5;
const DRAIN_MS_MAX = 20_000;
/** In the backoff, stands for a transfer for speed to any member. */
const ANYONE = NOBODY;
/** The baseline of a leader that the operator chose, until its write latency is known. No latency counts as worse. */
const UNMEASURED = { costMs: Number.POSITIVE_INFINITY, wasLossy: true };

interface Context
  extends Pick<
    GroupBase,
    "clock" | "consensus" | "group" | "groupRoster" | "homeState" | "roster" | "self" | "transport"
  > {
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly survey: Survey;
}

/** Initiates this node's leadership transfers for one group, and records the last one. */
export class LeaderPlacement {
  readonly #context: Context;
  readonly #notices: Notices;
  readonly #step: (input: Input) => void;
  #backoff = new TransferBackoff();
  #recommendation: Recommendation | undefined;
  /** Set while this node leads because of an automatic transfer. */
  #trial: { readonly move: LeadMove; readonly check: TransferCheck; readonly distanceMs: number } | undefined;
  #leader: NodeId = NOBODY;
  #policy: LeaderPolicy | undefined;
  /** The last survey round that was evaluated. */
  #round = 0;
  #fitness: { readonly level: Fitness; readonly sinceMs: number } = { level: "fit", sinceMs: 0 };
  #written = { chosen: 0, atMs: 0 };
  /** The last leadership transfer that this node started, and the record to keep if it succeeds. */
  #attempt = { startMs: Number.NEGATIVE_INFINITY, lengthMs: 0 };
  #intended: LeadMove | undefined;
  #drainsUntilMs = 0;
  /** Set while this node leads because the operator chose it. A later change to the setting clears it. */
  #named: typeof UNMEASURED | undefined;
  #last: { readonly move: LeadMove; readonly atMs: number } | undefined;
  #isLastMoveCurrent = false;

  constructor(context: Context, notices: Notices, step: (input: Input) => void) {
    this.#context = context;
    this.#notices = notices;
    this.#step = step;
  }

  /** The transfer that produced the current leader. Undefined if it was elected, or if this process started later. */
  get lastMove(): (LeadMove & { readonly ageMs: number }) | undefined {
    const last = this.#last;
    return this.#isLastMoveCurrent && last?.move.to === this.#context.consensus.view.leader
      ? { ...last.move, ageMs: this.#context.clock.nowMs() - last.atMs }
      : undefined;
  }

  costUnder(voter: NodeId, reports = this.#context.survey.reports()): WriteCost | undefined {
    const { groupRoster, consensus } = this.#context;
    const voters = groupRoster.members.flatMap(({ id, role }) => (role === "voter" ? [id] : []));
    return writeCostUnder(voter, { voters, leader: consensus.view.leader, reports });
  }

  /** The time since this node last started a transfer. */
  get attemptAgeMs(): number {
    return this.#context.clock.nowMs() - this.#attempt.startMs;
  }

  /** The time until this follower may be given leadership. Infinite if the rule would not let it remain the leader. */
  welcomesInMs(member: NodeId): number {
    const { clock, consensus } = this.#context;
    const [{ successors }, nowMs] = [consensus, clock.nowMs()];
    // A quiescent group does not know whether a silent member has recovered.
    const assumed: Successor = { id: member, fitness: "fit", writeAgeMs: 0 };
    const contest = this.#contest([...successors, assumed], nowMs);
    const leader = contest.others.find(({ id }) => id === member);
    const others = [contest.leader, ...contest.others.filter(({ id }) => id !== member)];
    if (this.#named || !leader || isUnfit(leader.fitness) || betterLeader({ ...contest, leader, others }))
      return Number.POSITIVE_INFINITY;
    return Math.max(this.#backoff.leftMs(member, nowMs), this.#attempt.lengthMs - this.attemptAgeMs);
  }

  /** Call when a member that should lead was not ready to. */
  postpone(member: NodeId): void {
    this.#backoff.add(member, "tried", this.#context.clock.nowMs());
  }

  /** Transfers leadership to `to` or the best follower, and returns the timeout. Only transfers with a `reason` are announced. */
  handOver(to: NodeId = NOBODY, reason?: LeadMove["reason"], harm?: Harm): number {
    const { clock, self, consensus } = this.#context;
    const own = this.costUnder(self);
    const theirsMs = consensus.successors
      .filter(({ id }) => to === NOBODY || id === to)
      .map(({ id, writeAgeMs }) => Math.max(writeAgeMs, this.costUnder(id)?.ms ?? 0));
    // The others can do without this node's disk, but not without its messages.
    const costMs =
      theirsMs.length === 0
        ? 0
        : Math.ceil(
            Math.max(Math.min(...theirsMs), own?.cause === "disk" ? 0 : (own?.ms ?? 0), harm?.afterMs ?? 0),
          );
    this.#attempt = { startMs: clock.nowMs(), lengthMs: handOverMsMax(costMs) };
    this.#intended = reason && this.#moveTo(to, reason, harm);
    this.#recommendation = undefined;
    if (reason === "speed" || reason === "preferred") this.postpone(to);
    this.#step({ kind: "hand-over", to, costMs });
    return this.#attempt.lengthMs;
  }

  /** Call when the operator has chosen this node as the leader. */
  onNamed(): void {
    this.#named = this.#baseline();
    this.#trial = undefined;
  }

  /** An idle cluster has no survey rounds, so the write latency may be unknown for a long time. */
  #baseline(): typeof UNMEASURED {
    const { self, survey } = this.#context;
    const cost = this.costUnder(self, survey.reports("worst"));
    return cost === undefined ? UNMEASURED : { costMs: cost.ms, wasLossy: cost.cause === "loss" };
  }

  onMoved(move: LeadMove): void {
    const { to, from, reason, cause, fromMs, toMs, streak, isRevert } = move;
    const [{ self }, nowMs] = [this.#context, this.#context.clock.nowMs()];
    const costMs = Math.max(toMs, isRevert ? (this.#last?.move.fromMs ?? 0) : 0);
    this.#last = { move, atMs: nowMs };
    this.#isLastMoveCurrent = true;
    // The announcement usually follows the change of leader, which has then been taken for an election.
    if (this.#leader !== from) this.#backoff.excuse(from, "lost");
    this.#backoff.excuse(ANYONE);
    if (reason !== "preferred" && reason !== "named")
      this.#backoff.add(from, isRevert ? "wasted" : "degraded", nowMs, { costMs });
    // The estimate was wrong for one member, so it may be wrong for the others.
    if (isRevert) this.#backoff.add(ANYONE, "degraded", nowMs, { costMs, streak });
    if (to === self && reason === "named") this.onNamed();
    if (to === self && move.baseline.length > 0) this.#beginTrial(move, nowMs);
    const metrics = isExplainedByCost(move) && { cause, writeMs: fromMs, expectedMs: toMs };
    this.#notices.add({
      kind: "lead-moved",
      former: from,
      target: to,
      reason,
      ...metrics,
      ...(isRevert && { reverted: true }),
    });
  }

  /** Whether `run` cannot wait for a tick. A CPU-starved leader has no quorum at its ticks, only after the next replies. */
  get hasWork(): boolean {
    const { consensus, survey, self } = this.#context;
    const { leader } = consensus.view;
    if (leader !== this.#leader || this.#intended !== undefined) return true;
    return leader === self && (survey.round !== this.#round || isUnfit(this.#fitness.level));
  }

  run(fitness: Fitness): void {
    const { clock, consensus, survey, self, homeState, groupRoster, peers } = this.#context;
    const { leader } = consensus.view;
    const nowMs = clock.nowMs();
    if (fitness !== this.#fitness.level || leader !== self)
      this.#fitness = { level: fitness, sinceMs: nowMs };
    if (this.#policy !== homeState.machine.leaderPolicy) {
      this.#policy = homeState.machine.leaderPolicy;
      this.#backoff = new TransferBackoff();
      this.#named = this.#trial = undefined;
    }
    if (leader === NOBODY) return;
    this.#announce(leader);
    if (leader !== this.#leader) this.#onLeader(leader, nowMs);
    if (this.#intended?.isRevert) this.#keepDraining(this.#intended, nowMs);
    if (leader !== self) return;
    // A freeze can begin and end between two survey rounds.
    for (const { id } of groupRoster.members)
      if (id !== self && peers.linkTo(id) === undefined) this.#backoff.onRelapse(id, nowMs);
    if (!isUnfit(fitness) && survey.round === this.#round) return;
    const { successors } = consensus;
    // A leadership transfer blocks all writes. After one fails, wait at least as long as it took before trying again.
    if (successors.length === 0 || this.attemptAgeMs < 2 * this.#attempt.lengthMs) return;
    this.#round = survey.round;
    if (this.#named === UNMEASURED) this.#named = this.#baseline();
    const contest = this.#contest(successors, nowMs);
    this.#noteRelapses(contest, nowMs);
    const harm = contest.movesForSpeed && !isUnfit(fitness) ? this.#harm(nowMs) : undefined;
    const former = successors.find((one) => one.id === this.#trial?.move.from && !isUnfit(one.fitness));
    if (harm && former) this.#revert(former.id, harm, nowMs);
    else this.#judge(contest, harm !== undefined, nowMs);
  }

  #onLeader(leader: NodeId, nowMs: number): void {
    const move = this.#recentMove(nowMs);
    this.#isLastMoveCurrent &&= move?.to === leader;
    if (this.#leader !== NOBODY && !this.#isLastMoveCurrent)
      this.#backoff.add(this.#leader, "lost", nowMs, { costMs: this.costUnder(leader)?.ms ?? 0 });
    this.#leader = leader;
    if (leader !== this.#context.self) this.#named = this.#trial = this.#recommendation = undefined;
  }

  #recentMove(atMs: number): LeadMove | undefined {
    return this.#last && atMs - this.#last.atMs < RECENT_MS ? this.#last.move : undefined;
  }

  #announce(leader: NodeId): void {
    const intended = this.#intended;
    const { self, peers, transport, groupRoster } = this.#context;
    if (intended === undefined || (leader === self && this.attemptAgeMs < this.#attempt.lengthMs)) return;
    this.#intended = undefined;
    if (leader === self || (intended.reason === "named" && leader !== intended.to)) return;
    const done = { ...intended, to: leader };
    this.onMoved(done);
    for (const { id } of groupRoster.members) {
      const link = peers.linkTo(id);
      if (link !== undefined) transport.sendMessage(link, encodeLeadMove(done));
    }
  }

  #noteRelapses(contest: Contest, nowMs: number): void {
    for (const { id } of this.#context.groupRoster.members) {
      const member = [contest.leader, ...contest.others].find((one) => one.id === id);
      if (!member || (member.cost && !isSound(member, contest))) this.#backoff.onRelapse(id, nowMs);
    }
  }

  #beginTrial(move: LeadMove, nowMs: number): void {
    const { self, survey } = this.#context;
    const path = survey
      .reports()
      .get(self)
      ?.paths.find(({ to }) => to === move.from);
    const [ownMs = 0, formerMs = 0] = [self, move.from].map((id) => this.costUnder(id)?.distanceMs);
    // A preference accepts the latency that distance adds. Not every forwarded write gets a shared vote.
    const distanceMs =
      move.reason === "preferred" ? (path?.distanceMs ?? 0) + Math.max(0, ownMs - formerMs) : 0;
    this.#trial = { move, check: new TransferCheck(move.baseline, survey.traffic.since, nowMs), distanceMs };
  }

  #harm(nowMs: number): Harm | "suspect" | undefined {
    if (this.#trial === undefined) return undefined;
    const { move, check, distanceMs } = this.#trial;
    // Whatever has slowed the former leader since the transfer would remain after a revert.
    return check.judge(nowMs, distanceMs + Math.max(0, (this.costUnder(move.from)?.ms ?? 0) - move.fromMs));
  }

  #revert(to: NodeId, harm: Harm | "suspect", nowMs: number): void {
    this.#context.survey.hurry();
    // Harm counts as a new fault, so only an earlier attempt delays the revert.
    if (harm === "suspect" || this.#backoff.leftMs(to, nowMs, Number.POSITIVE_INFINITY) > 0) return;
    this.#drainsUntilMs = nowMs + DRAIN_MS_MAX;
    this.handOver(to, "speed", harm);
  }

  /** Renews a revert whose backlog has outlasted the transfer's timeout, before new proposals can refill that backlog. */
  #keepDraining({ to, fromMs }: LeadMove, nowMs: number): void {
    if (nowMs >= this.#drainsUntilMs || !this.#context.consensus.successors.some(({ id }) => id === to))
      return;
    this.#attempt.startMs = nowMs;
    this.#step({ kind: "hand-over", to, costMs: Math.ceil(fromMs) });
  }

  #judge(contest: Contest, isHarmful: boolean, nowMs: number): void {
    const { survey } = this.#context;
    if (this.#recentMove(nowMs)?.reason === "speed") survey.hurry();
    const move = this.#recommended(contest, nowMs);
    if (move?.reason === "unfit") return this.#follow(move);
    if (move !== undefined) this.#recommendation ??= new Recommendation(nowMs);
    else if (!this.#recommendation?.weaken(nowMs)) this.#recommendation = undefined;
    if (this.#recommendation === undefined) return;
    survey.hurry();
    if (move === undefined || !this.#recommendation.confirm(move, nowMs)) return;
    const last = this.#recentMove(this.#recommendation.sinceMs);
    // The slowness has followed the leadership, so another transfer would not help either.
    if (last?.reason === "speed" && move.reason === "speed" && !isHarmful)
      this.#backoff.add(ANYONE, "wasted", nowMs, { costMs: last.fromMs, streak: last.streak });
    if (this.#recommended(contest, nowMs) !== undefined) this.#follow(move);
  }

  #recommended(contest: Contest, nowMs: number): LeadMove | undefined {
    const { chosen } = this.#context.consensus.view;
    if (chosen !== this.#written.chosen) this.#written = { chosen, atMs: nowMs };
    const { fitness, cost } = contest.leader;
    const mayLead = (id: NodeId): boolean =>
      isUnfit(fitness) || this.#backoff.leftMs(id, nowMs, cost?.ms) === 0;
    const advice = betterLeader({ ...contest, others: contest.others.filter(({ id }) => mayLead(id)) });
    const isOutdated = cost?.cause === "disk" && nowMs - this.#written.atMs > WRITE_AGE_MS_MAX;
    if (advice?.reason === "speed" && (isOutdated || !mayLead(ANYONE))) return undefined;
    return advice && this.#moveTo(advice.to.id, advice.reason);
  }

  #follow({ to: target, reason, cause, fromMs }: LeadMove): void {
    const { ballot } = this.#context.consensus.view;
    if (reason === "unfit")
      this.#notices.add({ kind: "steps-aside", ballot, target, fitness: this.#fitness.level });
    if (reason === "speed" && cause === "disk")
      this.#notices.add({ kind: "slow-disk", ballot, target, writeAgeMs: fromMs });
    this.handOver(target, reason);
  }

  #contest(successors: readonly Successor[], nowMs: number): Contest {
    const { self, roster, survey, homeState } = this.#context;
    const { preferred, movesForSpeed } = homeState.machine.leaderPolicy;
    const reports = survey.reports();
    const contender = (one: Successor): Contender => ({
      ...one,
      cost: this.costUnder(one.id, reports),
      isPreferred:
        preferred.includes(roster.nameOf(one.id)) &&
        (one.id === self || this.#backoff.leftMs(one.id, nowMs) === 0),
    });
    const leader = contender({ id: self, fitness: this.#fitness.level, writeAgeMs: 0 });
    // The baseline comes from single samples, and a slow one must not mask a link that has degraded since.
    const hasBecomeLossy = leader.cost?.cause === "loss" && this.#named?.wasLossy === false;
    return {
      leader,
      others: successors.map(contender),
      movesForSpeed,
      namedAtCostMs: hasBecomeLossy ? undefined : this.#named?.costMs,
      fitnessAgeMs: nowMs - this.#fitness.sinceMs,
      attemptAgeMs: nowMs - this.#attempt.startMs,
    };
  }

  #moveTo(to: NodeId, reason: LeadMove["reason"], harm?: Harm): LeadMove {
    const { self: from, group, clock, survey } = this.#context;
    const [last, nowMs] = [this.#last, clock.nowMs()];
    const { ms = 0, cause = "disk" } = this.costUnder(from) ?? {};
    const isInStreak =
      last && reason !== "named" && nowMs - last.atMs < STREAK_MS * 2 ** (last.move.streak - 1);
    const streak = Math.min(STREAK_MAX, (isInStreak ? last.move.streak : 0) + Number(reason === "speed"));
    const [fromMs, toMs] = harm ? [harm.afterMs, harm.beforeMs] : [ms, this.costUnder(to)?.ms ?? 0];
    const isChecked = !harm && (reason === "speed" || reason === "preferred");
    const baseline = isChecked ? survey.traffic.since(nowMs - LASTING_MS_MIN) : [];
    return {
      group,
      from,
      to,
      reason,
      cause,
      fromMs,
      toMs,
      streak,
      baseline,
      ...(harm && { isRevert: true }),
    };
  }
}
