import { mutated, seeded } from "../../framework/fixtures/hostile-bytes.ts";
import type { Target } from "./targets.ts";

export interface FuzzResult {
  /** The numbers of accepted and of all inputs for each target. */
  readonly taken: ReadonlyMap<string, readonly [taken: number, given: number]>;
  /** The first input that caused an exception, with the data needed to reproduce it. */
  readonly failure: string | undefined;
}

/**
 * Feeds the targets round-robin with mutations of their samples, all derived from the seed. Calls `onProgress` every 100,000
 * inputs.
 */
export function fuzz(
  targets: readonly Target[],
  seed: number,
  inputs: number,
  onProgress?: (done: number) => void,
): FuzzResult {
  const below = seeded(seed);
  const taken = new Map(targets.map(({ name }) => [name, [0, 0] as [number, number]]));
  for (let index = 0; index < inputs; index++) {
    const target = targets[index % targets.length] as Target;
    const input = mutated(target.samples[below(target.samples.length)] as Uint8Array, below);
    if (index % 100_000 === 0) onProgress?.(index);
    const counts = taken.get(target.name) as [number, number];
    counts[1]++;
    try {
      if (target.run(input)) counts[0]++;
    } catch (error) {
      const what = error instanceof Error ? error.stack : String(error);
      return { taken, failure: `${target.name}, seed ${seed}, input ${index}: ${input.toHex()}\n${what}` };
    }
  }
  return { taken, failure: undefined };
}
