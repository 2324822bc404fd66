import type { Fault } from "./world/swarm-plan.ts";

/** The part of a run's result that `shrink` needs. */
export interface ShrinkableRun {
  readonly without: readonly Fault[];
  /** The fault types injected in the run. */
  readonly faults: readonly Fault[];
  readonly failure: { readonly violated: string } | undefined;
}

/**
 * Returns the failing run with the fewest kinds of fault that still break the same rule. It first leaves out
 * all kinds at once, then one after the other. `again` runs the seed without the given kinds; it is called at
 * most once more than there are kinds.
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
