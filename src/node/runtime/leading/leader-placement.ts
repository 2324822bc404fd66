// Leader placement for one group. After each survey round (`survey.ts`), the leader evaluates the placement rule
// (`core/paxos/leader/best-leader.ts`) and transfers leadership once the recommendation is stable (`transfer-backoff.ts`). An
// ineligible leader does not wait. After the transfer, the former leader announces the reason to all members.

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
import type { GroupContext } from "../group-context.ts";
import type { Notices } from "../health/notices.ts";
import { TransferBackoff } from "./transfer-backoff.ts";

/** A slow disk counts only while there are writes, because nothing else refreshes the measurement. */
const WRITE_AGE_MS_MAX = 5_000;
const FAILURES_MAX = 6;

/** Initiates this node's leadership transfers for one group, and records the last one. */
export class LeaderPlacement {
  readonly #context: GroupContext;
  readonly #notices: Notices;
  readonly #step: (input: Input) => void;
  readonly #backoff = new TransferBackoff();
  /** The last survey round that was evaluated. */
  #round = 0;
  #fitness: { readonly level: Fitness; readonly sinceMs: number } = { level: "fit", sinceMs: 0 };
  #written = { chosen: 0, atMs: 0 };
  /** The last leadership transfer that this node started, and the record to keep if it succeeds. */
  #attempt = { startMs: Number.NEGATIVE_INFINITY, lengthMs: 0 };
  #intended: LeadMove | undefined;
  #failures = 0;
  /** Set while this node leads because the operator chose it. A later change to the setting clears it. */
  #named: { readonly costMs: number; readonly wasLossy: boolean; readonly policy: LeaderPolicy } | undefined;
  #isLastMoveCurrent = false;

  constructor(context: GroupContext, notices: Notices, step: (input: Input) => void) {
    this.#context = context;
    this.#notices = notices;
    this.#step = step;
  }

  /** The transfer that produced the current leader. Undefined if it was elected, or if this process started later. */
  get lastMove(): (LeadMove & { readonly ageMs: number }) | undefined {
    const { last } = this.#backoff;
    return this.#isLastMoveCurrent && last?.move.to === this.#context.consensus.view.leader
      ? { ...last.move, ageMs: this.#context.clock.nowMs() - last.atMs }
      : undefined;
  }

  costUnder(voter: NodeId, reports = this.#context.survey.reports()): WriteCost | undefined {
    const { groupRoster, consensus } = this.#context;
    const voters = groupRoster.members.flatMap(({ id, role }) => (role === "voter" ? [id] : []));
    return writeCostUnder(voter, { voters, leader: consensus.view.leader, reports });
  }

  /** Whether the rule would let this follower remain the leader. */
  welcomes(member: NodeId): boolean {
    const nowMs = this.#context.clock.nowMs();
    if (this.#named !== undefined || this.#backoff.isOnProbation(member, nowMs)) return false;
    const contest = this.#contest(this.#context.consensus.successors, nowMs);
    const leader = contest.others.find(({ id }) => id === member);
    const others = [contest.leader, ...contest.others.filter((other) => other !== leader)];
    return leader !== undefined && betterLeader({ ...contest, leader, others }) === undefined;
  }

  /** Transfers leadership to `to` or the best follower, and returns the timeout. Only transfers with a `reason` are announced. */
  handOver(to: NodeId = NOBODY, reason?: LeadMove["reason"]): number {
    const { clock, self, consensus } = this.#context;
    const own = this.costUnder(self);
    const theirsMs = consensus.successors
      .filter(({ id }) => to === NOBODY || id === to)
      .map(({ id, writeAgeMs }) => Math.max(writeAgeMs, this.costUnder(id)?.ms ?? 0));
    // The others can do without this node's disk, but not without its messages.
    const costMs =
      theirsMs.length === 0
        ? 0
        : Math.ceil(Math.max(Math.min(...theirsMs), own?.cause === "disk" ? 0 : (own?.ms ?? 0)));
    this.#attempt = { startMs: clock.nowMs(), lengthMs: handOverMsMax(costMs) };
    this.#intended = reason && this.#moveTo(to, reason);
    this.#backoff.forget();
    this.#step({ kind: "hand-over", to, costMs });
    return this.#attempt.lengthMs;
  }

  /** Call when the operator has chosen this node as the leader. */
  onNamed(): void {
    const { self, survey, homeState } = this.#context;
    const cost = this.costUnder(self, survey.reports("worst"));
    this.#named = {
      costMs: cost?.ms ?? 0,
      wasLossy: cost?.cause === "loss",
      policy: homeState.machine.leaderPolicy,
    };
  }

  onMoved(move: LeadMove): void {
    const { self, clock } = this.#context;
    const { to, from, reason, cause, fromMs, toMs } = move;
    this.#backoff.onMoved(move, clock.nowMs());
    this.#isLastMoveCurrent = true;
    if (reason === "named" && to === self) this.onNamed();
    const figures = isExplainedByCost(move) && { cause, writeMs: fromMs, expectedMs: toMs };
    this.#notices.add({ kind: "lead-moved", former: from, target: to, reason, ...figures });
  }

  /** Call in each iteration. A CPU-starved leader has no quorum at its ticks, and gets it back only with the next answers. */
  run(fitness: Fitness): void {
    const { clock, consensus, survey, self, homeState } = this.#context;
    const { leader } = consensus.view;
    const nowMs = clock.nowMs();
    if (fitness !== this.#fitness.level || leader !== self)
      this.#fitness = { level: fitness, sinceMs: nowMs };
    if (leader === NOBODY) return;
    this.#followLeader(leader, nowMs);
    if (leader !== self || this.#named?.policy !== homeState.machine.leaderPolicy) this.#named = undefined;
    if (leader !== self) return this.#backoff.forget();
    if (!isUnfit(fitness) && survey.round === this.#round) return;
    const { successors } = consensus;
    // A leadership transfer blocks all writes. After one fails, wait at least as long as it took before trying again.
    const pauseMs = this.#attempt.lengthMs * 2 ** (isUnfit(fitness) ? 1 : this.#failures);
    if (successors.length === 0 || nowMs - this.#attempt.startMs < pauseMs) return;
    this.#round = survey.round;
    this.#judge(this.#contest(successors, nowMs), nowMs);
  }

  #followLeader(leader: NodeId, nowMs: number): void {
    const [intended, move] = [this.#intended, this.#backoff.last?.move];
    const { self, survey, transport, groupRoster } = this.#context;
    if (leader !== move?.to && leader !== move?.from) this.#isLastMoveCurrent = false;
    if (intended === undefined) return;
    if (leader === self && nowMs - this.#attempt.startMs < this.#attempt.lengthMs) return;
    this.#intended = undefined;
    this.#failures = leader === self ? Math.min(this.#failures + 1, FAILURES_MAX) : 0;
    if (leader === self || (intended.reason === "named" && leader !== intended.to)) return;
    const done = { ...intended, to: leader };
    this.onMoved(done);
    for (const { id } of groupRoster.members) {
      const link = survey.linkTo(id);
      if (link !== undefined) transport.sendMessage(link, encodeLeadMove(done));
    }
  }

  #judge(contest: Contest, nowMs: number): void {
    const { survey, consensus } = this.#context;
    const backoff = this.#backoff;
    const former = contest.others.find(({ id }) => id === backoff.last?.move.from);
    if (former !== undefined && !isSound(former, contest)) backoff.onRelapse(nowMs);
    if (backoff.isOnTrial(nowMs)) survey.hurry();
    const { chosen } = consensus.view;
    if (chosen !== this.#written.chosen) this.#written = { chosen, atMs: nowMs };
    const advice = betterLeader(contest);
    if (advice === undefined) return backoff.doubt(nowMs) ? survey.hurry() : undefined;
    const move = this.#moveTo(advice.to.id, advice.reason);
    if (move.reason === "speed" && move.cause === "disk" && nowMs - this.#written.atMs > WRITE_AGE_MS_MAX)
      return backoff.forget();
    const verdict = move.reason === "unfit" ? "move" : backoff.weigh(move, nowMs);
    if (verdict === "watch") survey.hurry();
    if (verdict === "move") this.#follow(move);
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
        (one.id === self || !this.#backoff.isOnProbation(one.id, nowMs)),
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

  #moveTo(to: NodeId, reason: LeadMove["reason"]): LeadMove {
    const { self: from, group, clock } = this.#context;
    const { ms: fromMs = 0, cause = "disk" } = this.costUnder(from) ?? {};
    const streak = reason === "named" ? 0 : this.#backoff.streak(clock.nowMs()) + Number(reason === "speed");
    return { group, from, to, reason, cause, fromMs, toMs: this.costUnder(to)?.ms ?? 0, streak };
  }
}
