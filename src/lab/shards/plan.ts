import type { SeededRandom } from "../world/seeded-random.ts";
import { drawPlan, FAULTS, type Fault, FINAL, type SwarmPlan } from "../world/swarm-plan.ts";

/** The prefixes that get sharded. */
export const PREFIXES = ["a/", "c/"] as const;
/** The keys that share a tag begin with one of these. `b/` stays in the root group, between the sharded prefixes. */
export const FAMILIES = ["a/{0}", "a/{1}", "a/{2}", "a/{3}", "a/{4}", "b/{0}", "c/{0}", "c/{5}"] as const;
export const ROOT_FAMILY = "b/{0}";

/** The fraction of seeds without faults. In those, shard moves must not cause any request or watch to fail. */
const CALM_CHANCE = 0.1;
/** The fraction of unencrypted seeds with gateways. */
const GATEWAYS_CHANCE = 0.45;

export const RARE_EVENTS = ["add-learner", "replace-disk", "lose-group", "save-snapshot"] as const;
export type RareEvent = (typeof RARE_EVENTS)[number];

/** The fraction of seeds with rare events, by the number of nodes. Three nodes cannot lose a group without the root group. */
const RARE_CHANCE = { three: 0.2, more: 0.7 } as const;
/** How likely each of the events is in such a seed. */
const EVENT_CHANCE = 0.7;
/** With a disk gone for good, these could destroy the last copy of a value, or the root group's quorum. */
const NOT_WITH_LOST_DISKS: readonly Fault[] = ["damage", "damage-state", "last-holder", "change-members"];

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
  /** See `RootOutage`. */
  readonly hasRootOutage: boolean;
  /** Whether the first client machine runs a backup. */
  readonly hasBackup: boolean;
  /** In the order in which they happen. A seed that saves a snapshot ends with its restore. */
  readonly rareEvents: readonly RareEvent[];
}

/** Draws a world that begins with three to five nodes. */
export function drawShardPlan(
  random: SeededRandom,
  faultsForMs: number,
  without: readonly Fault[] = [],
): ShardPlan {
  const isCalm = random.isLucky(CALM_CHANCE);
  const plan = drawPlan(random.fork(), faultsForMs, isCalm ? FAULTS : [...without, ...FINAL]);
  if (plan.members < 3 || plan.members > 5) return drawShardPlan(random, faultsForMs, without);
  const sharded = {
    ...plan,
    groupsMax: random.pick([2, 3, 4, 8]),
    orderEveryMs: random.pick([400, 1000, 3000]),
    strikeChance: random.pick([0, 0.03, 0.1]),
    hasBallast: random.isLucky(0.15),
    busyMs: random.pick([2000, 6000]),
    quietMs: random.pick([0, 2000, 4000]),
    hasBackup: random.isLucky(0.2),
    // The reference expects one author, and a gateway is not the admin.
    hasGateways: plan.transport === "packets" && random.isLucky(GATEWAYS_CHANCE),
    hasRootOutage: random.isLucky(0.3) && !isCalm && !without.includes("lost-messages"),
    rareEvents: [],
  };
  const isRare = random.isLucky(plan.members === 3 ? RARE_CHANCE.three : RARE_CHANCE.more);
  return isRare && !isCalm && !without.includes("kill") ? withRareEvents(sharded, random) : sharded;
}

function withRareEvents(plan: ShardPlan, random: SeededRandom): ShardPlan {
  const { members, clockRates, electionTimeoutsMs } = plan;
  const rareEvents: RareEvent[] = [];
  for (const event of RARE_EVENTS)
    if (random.isLucky(EVENT_CHANCE) && (event !== "lose-group" || members > 3))
      rareEvents.splice(random.below(rareEvents.length + 1), 0, event);
  // A learner, a node with a new disk, and two in the place of a lost majority.
  const joiners = 4;
  const forAll = (drawn: readonly number[]): readonly number[] => [
    ...drawn.slice(0, members),
    ...Array.from({ length: joiners }, () => random.pick(drawn)),
  ];
  // The revisions after a restore come from the clock, so the manual demands that the clocks are right.
  const omitted = rareEvents.includes("save-snapshot")
    ? [...NOT_WITH_LOST_DISKS, "wall-jump"]
    : NOT_WITH_LOST_DISKS;
  return {
    ...plan,
    rareEvents,
    joiners,
    // Four voters do not survive the loss of two nodes.
    learners: members === 4 ? 1 : random.pick([0, 0, members - 3]),
    faults: plan.faults.filter((fault) => !omitted.includes(fault)),
    clockRates: forAll(clockRates),
    electionTimeoutsMs: forAll(electionTimeoutsMs),
    // The events take time of their own, and most of the run time goes into groups and moves.
    groupsMax: Math.min(plan.groupsMax, 3),
    orderEveryMs: Math.max(plan.orderEveryMs, 1000),
  };
}
