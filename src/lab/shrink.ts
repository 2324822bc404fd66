import type { Fault } from "./world/swarm-plan.ts";

/** The part of a run's result that `shrink` needs. */
export interface ShrinkableRun {
  readonly without: readonly Fault[];
  /** The fault types injected in the run. */
  readonly faults: readonly Fault[];
  readonly failure: { readonly violated: string } | undefined;
}

/**
 * Returns the run with the fewest fault types that still violates the same invariant. It first omits all types, then
 * one at a time. `again` runs the seed without the given types, and is called at most once per type, plus one.
 */
export async function shrink<Run extends ShrinkableRun>(
  failed: Run,
  again: (without: readonly Fault[]) => Promise<Run>,
): Promise<Run> {
  const violated = failed.failure?.violated;
  const attempt = async (best: Run, faults: readonly Fault[]): Promise<Run> => {
    const run = await again([...best.without, ...faults]);
    return run.failure?.violated === violated ? run : best;
  };
  if (failed.faults.length === 0) return failed;
  let best = await attempt(failed, failed.faults);
  if (best !== failed) return best;
  for (const fault of failed.faults) best = await attempt(best, [fault]);
  return best;
}
