import type { SeededRandom } from "../world/seeded-random.ts";
import { drawPlan, FAULTS, type Fault, FINAL, type SwarmPlan } from "../world/swarm-plan.ts";

/** The prefixes that get sharded. */
export const PREFIXES = ["a/", "c/"] as const;
/** The keys that share a tag begin with one of these. `b/` stays in the root group, between the sharded prefixes. */
export const FAMILIES = ["a/{0}", "a/{1}", "a/{2}", "a/{3}", "a/{4}", "b/{0}", "c/{0}", "c/{5}"] as const;

/** The fraction of seeds without faults. In those, shard moves must not cause any request or watch to fail. */
const CALM_CHANCE = 0.1;

/** The configuration of one sharded seed. Times are in virtual ms. */
export interface ShardPlan extends SwarmPlan {
  /** The maximum number of groups over which one prefix is spread. */
  readonly groupsMax: number;
  /** The mean interval between operator requests. */
  readonly orderEveryMs: number;
  /** The probability of a fault right after a move step. Moves are too short for random faults to hit them often. */
  readonly strikeChance: number;
  /** Whether one shard has more than a page of keys. */
  readonly hasBallast: boolean;
  /** Clients work for `busyMs`, then pause for `quietMs` so that groups quiesce, and so on. */
  readonly busyMs: number;
  readonly quietMs: number;
}

/** Draws a world that begins with three to five nodes. No disk is replaced, because that ends a node without removing it. */
export function drawShardPlan(
  random: SeededRandom,
  faultsForMs: number,
  without: readonly Fault[] = [],
): ShardPlan {
  const plan = drawPlan(
    random.fork(),
    faultsForMs,
    random.isLucky(CALM_CHANCE) ? FAULTS : [...without, ...FINAL],
  );
  if (plan.members < 3 || plan.members > 5) return drawShardPlan(random, faultsForMs, without);
  return {
    ...plan,
    groupsMax: random.pick([2, 3, 4, 8]),
    orderEveryMs: random.pick([400, 1000, 3000]),
    strikeChance: random.pick([0, 0.03, 0.1]),
    hasBallast: random.isLucky(0.15),
    busyMs: random.pick([2000, 6000]),
    quietMs: random.pick([0, 2000, 4000]),
  };
}
