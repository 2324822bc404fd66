import { simulateShards } from "../../lab/shards/simulation.ts";
import { type Branch, type SimulationObserver, simulate } from "../../lab/simulation.ts";
import { type Fault, FULL_RUN } from "../../lab/world/swarm-plan.ts";
import { settledPromises } from "../../system/io/settled-promises.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";

/** Wall-clock timeout after which a seed is considered hung. A seed normally takes seconds. */
export const SEED_MS_MAX = 10 * 60_000;
/** The violation reported if a run's thread hangs or crashes. */
export const UNFINISHED = "every seed finishes";

/** The worker thread module that runs seeds. */
export const SEED_WORKER = new URL("./seed-worker.js", import.meta.url);

/** The message that asks a worker to run one seed. */
export interface SeedTask {
  readonly seed: number;
  readonly without: readonly Fault[];
  /** The name of the lesson that runs in place of kvd, if any. */
  readonly lesson?: string | undefined;
  /** Whether to simulate multiple groups with shard moves. */
  readonly hasShards?: boolean | undefined;
  readonly branch?: Branch;
}

/** The name of a run in the debugger. */
export function titleOf({ seed, without, hasShards }: SeedTask): string {
  return `seed ${seed}${hasShards ? " with shards" : ""}${without.length === 0 ? "" : ` without ${without.join(", ")}`}`;
}

/** The worker's result. */
export interface SeedOutcome extends SeedTask {
  /** The fault kinds enabled for this seed, after exclusions. */
  readonly faults: readonly Fault[];
  readonly events: number;
  readonly virtualMs: number;
  /** Completed operations. */
  readonly operations: number;
  readonly counts: ReadonlyMap<string, number>;
  /** The violated rule and its full report; undefined if the run passed. */
  readonly failure: { readonly violated: string; readonly report: string } | undefined;
}

/** Runs one seed in this thread. The result is deterministic. */
export async function runSeed(task: SeedTask, observer?: SimulationObserver): Promise<SeedOutcome> {
  const result = await (task.hasShards ? simulateShards : simulate)({
    ...task,
    ...FULL_RUN,
    // A run that omits faults on purpose is not required to reach the minimum number of faults.
    ...(task.without.length === 0 ? {} : { faultKindsMin: 0 }),
    crypto: new SystemCrypto(),
    settle: settledPromises,
    ...(observer === undefined ? {} : { observer }),
  });
  const { plan, events, virtualMs, answered, counts, violated, failure } = result;
  return {
    ...task,
    faults: plan.faults,
    events,
    virtualMs,
    operations: answered,
    counts,
    failure: violated === undefined ? undefined : { violated, report: failure ?? "" },
  };
}
