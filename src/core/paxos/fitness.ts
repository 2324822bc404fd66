/**
 * Fitness rates a member's ability to write to disk. Each node measures its own, and reports it to the leader with
 * every acknowledgement. A member must not remain leader while a clearly healthier voter is available.
 *
 * The leader enforces this by transferring leadership (`leader/best-leader.ts`), regardless of how it was elected.
 * Elections and other transfers also avoid ineligible members. Fitness affects only liveness.
 *
 * A leader whose disk stays full also transfers leadership to a `tight` voter, which still accepts writes.
 */

/** From best to worst. Encoded as an index on the wire. */
export const FITNESS_LEVELS = [
  "fit",
  // Accepts writes, but is so close to its limit that it would soon have to transfer leadership again.
  "tight",
  // The disk reserve or quota has been reached. As leader, the member rejects writes that need space.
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
