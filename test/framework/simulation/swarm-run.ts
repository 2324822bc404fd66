import { simulateShards } from "../../../src/lab/shards/simulation.ts";
import { type SimulationResult, simulate } from "../../../src/lab/simulation.ts";
import { StorageTrial } from "../../../src/lab/storage-trial.ts";
import { FULL_RUN, type RunSize } from "../../../src/lab/world/swarm-plan.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

/** A shorter run than that of `kvlab run --shards`, and the same until its faults end. */
export function runShardSeed(seed: number): Promise<SimulationResult> {
  return simulateShards({ seed, faultsForMs: 15_000, crypto: new SystemCrypto(), settle: settledPromises });
}

export function runSeed(
  seed: number,
  size: Pick<RunSize, "faultsForMs"> & Partial<RunSize> = FULL_RUN,
): Promise<SimulationResult> {
  return simulate({ seed, ...size, crypto: new SystemCrypto(), settle: settledPromises });
}

/** The part of a seed that needs no cluster. */
export function runStorageTrial(seed: number): Promise<Pick<SimulationResult, "counts" | "failure">> {
  return new StorageTrial({ seed, crypto: new SystemCrypto(), settle: settledPromises }).run().then(
    (counts) => ({ counts, failure: undefined }),
    (error: Error) => ({ counts: new Map(), failure: String(error) }),
  );
}

export const RUNS = { swarm: runSeed, "shard-swarm": runShardSeed, "storage-trial": runStorageTrial };
