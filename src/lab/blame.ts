import type { Branch } from "./simulation.ts";

/** The initial step back from the failure, and the multiplier for each subsequent step. */
const FIRST_STEP_MS = 4;
const STEP_FACTOR = 4;

export interface BlameOptions {
  /** The invariant that the seed violates, and the time of the violation. */
  readonly violated: string;
  readonly failedMs: number;
  /** The number of branches to run from each point in time. */
  readonly trials: number;
  /** How long after `failedMs` a failure still counts. */
  readonly withinMs: number;
  /** Runs a branch of the seed. Resolves to the violated invariant, if any. */
  readonly run: (branch: Branch) => Promise<string | undefined>;
  readonly onSample: (sample: Sample) => void;
}

/** The outcomes of the branches from one point in time. */
export interface Sample {
  readonly atMs: number;
  readonly trials: number;
  /** The branches that violated the same invariant as the seed, and those that violated another first. */
  readonly same: number;
  readonly other: number;
}

/**
 * Finds the millisecond in which a failure became inevitable. Some branch that starts just before it avoids the
 * failure, and no sampled branch that starts later does. Resolves with undefined if no branch avoids the failure.
 */
export async function blame(options: BlameOptions): Promise<number | undefined> {
  let inevitableMs = Math.floor(options.failedMs) + 1;
  let avoidableMs: number | undefined;
  for (const atMs of timesBefore(inevitableMs)) {
    const { same, trials } = await sampleAt(atMs, options);
    if (same < trials) avoidableMs ??= atMs;
    if (avoidableMs === undefined) inevitableMs = atMs;
    // The earlier samples show which events made the failure likely.
    if (same === 0) break;
  }
  return avoidableMs === undefined ? undefined : await bisect(avoidableMs, inevitableMs, options);
}

function* timesBefore(endMs: number): Generator<number> {
  for (let stepMs = FIRST_STEP_MS; stepMs < endMs; stepMs *= STEP_FACTOR) yield endMs - stepMs;
  yield 0;
}

async function bisect(avoidableMs: number, inevitableMs: number, options: BlameOptions): Promise<number> {
  if (inevitableMs - avoidableMs === 1) return avoidableMs;
  const middleMs = Math.floor((avoidableMs + inevitableMs) / 2);
  const { same, trials } = await sampleAt(middleMs, options);
  return same < trials ? bisect(middleMs, inevitableMs, options) : bisect(avoidableMs, middleMs, options);
}

async function sampleAt(atMs: number, options: BlameOptions): Promise<Sample> {
  const { violated, failedMs, withinMs, trials, run, onSample } = options;
  // All times use the same variants, so that two samples differ only by the draws between their times.
  const rules = await Promise.all(
    Array.from({ length: trials }, (_, variant) => run({ atMs, variant, untilMs: failedMs + withinMs })),
  );
  const broken = rules.filter((rule) => rule !== undefined);
  const same = broken.filter((rule) => rule === violated).length;
  const sample = { atMs, trials, same, other: broken.length - same };
  onSample(sample);
  return sample;
}
