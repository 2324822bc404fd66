/**
 * The leader placement rule. In order of priority:
 *
 * 1. A leader whose disk is full or stalled yields to a clearly healthier voter (`fitness.ts`).
 * 2. A leader chosen by the operator stays, unless it has since become much slower.
 * 3. A preferred member is the leader while it is healthy.
 * 4. A leader yields to a voter that would have much lower write latency (`write-cost.ts`).
 *
 * The rule compares members with each other, so a fault that all of them share causes no transfer. It evaluates a single
 * sample, and the caller acts only if the result persists. It uses an ordinary leadership transfer, so the rule affects only
 * speed and liveness.
 */
import type { NodeId } from "../../base/ids.ts";
import { FITNESS_LEVELS, type Fitness, isClearlyFitter, isUnfit, isWorse } from "../fitness.ts";
import type { WriteCost } from "./write-cost.ts";

const GAIN_FACTOR = 2;
/** Smaller differences are scheduling noise. */
const GAIN_MS_MIN = 4;
/** A disk counts as stalled only after a write has been pending for this long. */
const STALL_MS_MIN = 2_000;
/** Minimum ratio of the stall to the successor's commit latency. Otherwise both disks are merely slow. */
const STALL_FACTOR = 10;
/** A leader whose disk has been full for this long is unlikely to free space soon. */
const FULL_MS = 3_000;
/** A successor that is low on space may soon be full too. This delay keeps leadership from cycling among such members. */
const TIGHT_PAUSE_MS = 60_000;

/** A voter that could take over immediately, according to its acknowledgments. */
export interface Successor {
  readonly id: NodeId;
  readonly fitness: Fitness;
  readonly writeAgeMs: number;
}

export interface Contender extends Successor {
  readonly cost: WriteCost | undefined;
  readonly isPreferred: boolean;
}

export interface Contest {
  readonly leader: Contender;
  readonly others: readonly Contender[];
  readonly movesForSpeed: boolean;
  /** The write latency when the operator chose this leader. Undefined if the operator did not choose it. */
  readonly namedAtCostMs: number | undefined;
  /** How long the leader has had its current fitness, and the time since its last leadership transfer attempt. */
  readonly fitnessAgeMs: number;
  readonly attemptAgeMs: number;
}

export interface Advice {
  readonly to: Contender;
  readonly reason: "unfit" | "preferred" | "speed";
}

/** Undefined if the leader should stay. */
export function betterLeader(contest: Contest): Advice | undefined {
  const { leader, movesForSpeed, namedAtCostMs } = contest;
  const isFavourite = (one: Contender): boolean => one.isPreferred && isSound(one, contest);
  // An ineligible leader acts at once, so the last survey may have missed a disk that has just stalled.
  const rankMs = (one: Contender): number =>
    Math.max(costMsOf(one), isUnfit(leader.fitness) ? one.writeAgeMs : 0);
  const ranked = contest.others.toSorted(
    (one, other) =>
      FITNESS_LEVELS.indexOf(one.fitness) - FITNESS_LEVELS.indexOf(other.fitness) ||
      Number(isFavourite(other)) - Number(isFavourite(one)) ||
      rankMs(one) - rankMs(other),
  );
  const advise = (reason: Advice["reason"], suits: (one: Contender) => boolean): Advice | undefined => {
    const to = ranked.find(suits);
    return to && { to, reason };
  };
  if (isUnfit(leader.fitness)) return advise("unfit", (one) => relieves(one, contest));
  if (leader.cost === undefined) return undefined;
  if (namedAtCostMs !== undefined && !isMuchMore(leader.cost.ms, namedAtCostMs)) return undefined;
  const isFaster = (one: Contender): boolean =>
    movesForSpeed && !isUnfit(one.fitness) && isMuchMore(costMsOf(leader), costMsOf(one));
  if (leader.isPreferred)
    return advise("speed", (one) => isFaster(one) && (isFavourite(one) || !isFavourite(leader)));
  return (
    advise("preferred", (one) => isFavourite(one) && !isWorse(one.fitness, leader.fitness)) ??
    advise("speed", isFaster)
  );
}

/** Network distance is ignored here, because the operator prefers this member for its location. */
export function isSound({ cost, fitness }: Contender, { leader, others, movesForSpeed }: Contest): boolean {
  if (cost === undefined || isUnfit(fitness)) return false;
  return (
    !movesForSpeed || !isMuchMore(cost.ms, cost.distanceMs + Math.min(...[leader, ...others].map(costMsOf)))
  );
}

export function isMuchMore(ms: number, thanMs: number): boolean {
  return ms >= GAIN_FACTOR * thanMs && ms - thanMs >= GAIN_MS_MIN;
}

/** Whether write latency explains a leadership transfer. A slow leader also picks a preferred member, if there is one. */
export function isExplainedByCost({
  reason,
  fromMs,
  toMs,
}: {
  reason: string;
  fromMs: number;
  toMs: number;
}): boolean {
  return reason === "speed" || (reason === "preferred" && isMuchMore(fromMs, toMs));
}

function relieves(
  { fitness, writeAgeMs, cost }: Contender,
  { leader, fitnessAgeMs, attemptAgeMs }: Contest,
): boolean {
  if (leader.fitness === "full" && fitness === "tight")
    return fitnessAgeMs >= FULL_MS && attemptAgeMs >= TIGHT_PAUSE_MS;
  const diskMs = Math.max(writeAgeMs, cost?.cause === "disk" ? cost.ms : 0);
  if (leader.fitness === "stalled" && STALL_MS_MIN + fitnessAgeMs < STALL_FACTOR * diskMs) return false;
  return isClearlyFitter(fitness, leader.fitness);
}

function costMsOf({ cost }: Contender): number {
  return cost?.ms ?? Number.MAX_SAFE_INTEGER;
}
