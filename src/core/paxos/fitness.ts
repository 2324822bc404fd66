/**
 * Fitness says how well a member's disk can take writes. Each node measures its own, and reports it to the leader with
 * every acknowledgement. There is one rule: a member does not lead while a clearly fitter voter could.
 *
 * The leader enforces it by a leadership transfer (`leader/best-leader.ts`), so it holds however a member has come to lead.
 * Elections and other leadership transfers also avoid an ineligible member, which saves that detour. Fitness affects only liveness.
 *
 * A leader that stays full goes beyond the rule: it also transfers leadership to a `tight` voter, which still accepts writes.
 */

/** From best to worst. The wire carries the index. */
export const FITNESS_LEVELS = [
  "fit",
  // Accepts writes, but is so close to its limit that it would soon have to transfer leadership again.
  "tight",
  // It has reached its reserve or its quota. As a leader it refuses writes that need space.
  "full",
  // Half of the disk reserve is used. The rest is needed for deletes.
  "critical",
  // The member no longer stores log entries.
  "exhausted",
  // A write has been pending for seconds.
  "stalled",
] as const;

export type Fitness = (typeof FITNESS_LEVELS)[number];

/** What the followers have disk space for: any write, only deletes and compactions, or nothing. */
export type QuorumSpace = "enough" | "critical" | "exhausted";

export function isWorse(one: Fitness, other: Fitness): boolean {
  return FITNESS_LEVELS.indexOf(one) > FITNESS_LEVELS.indexOf(other);
}

export function isUnfit(fitness: Fitness = "fit"): boolean {
  return isWorse(fitness, "tight");
}

/** One level is not enough, or leadership would bounce between members whose disks fill at the same pace. */
export function isClearlyFitter(one: Fitness, other: Fitness): boolean {
  return FITNESS_LEVELS.indexOf(one) + 2 <= FITNESS_LEVELS.indexOf(other);
}
