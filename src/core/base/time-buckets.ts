import { assert } from "./assert.ts";

/** Upper bound of the first bucket, in ms. */
const LEAST_MS = 1 / 16;
/** Four buckets per doubling, so quantiles are overestimated by at most 20%. */
const PER_DOUBLING = 4;
/** The last bucket ends above four minutes. It also counts everything longer. */
export const TIME_BUCKETS = 89;

/** The bucket that a duration in ms belongs to: 0 to TIME_BUCKETS - 1. */
export function bucketOf(ms: number): number {
  if (!(ms > LEAST_MS)) return 0;
  return Math.min(TIME_BUCKETS - 1, Math.ceil(PER_DOUBLING * Math.log2(ms / LEAST_MS)));
}

/** Upper bound of a bucket, in ms. */
export function bucketEndMs(bucket: number): number {
  return LEAST_MS * 2 ** (bucket / PER_DOUBLING);
}

/**
 * The latency quantile in ms for `share` (0..1), or undefined if the histogram is empty. `counts` has one number per
 * bucket and may omit trailing empty buckets.
 */
export function quantileMs(counts: readonly number[], share: number): number | undefined {
  assert(share >= 0 && share <= 1, `the share ${share} is not in 0..1`);
  const total = countOf(counts);
  if (total === 0) return undefined;
  const rank = Math.max(1, Math.ceil(share * total));
  let seen = 0;
  const bucket = counts.findIndex((count) => {
    seen += count;
    return seen >= rank;
  });
  return bucketEndMs(bucket);
}

/** The total number of samples in the histogram. */
export function countOf(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0);
}

/** The difference between two histogram samples. Returns `later` if the counters were reset in between. */
export function countsSince(later: readonly number[], earlier: readonly number[]): readonly number[] {
  if (earlier.some((count, bucket) => count > (later[bucket] ?? 0))) return later;
  return later.map((count, bucket) => count - (earlier[bucket] ?? 0));
}

/** Merges several histograms. */
export function countsTogether(all: readonly (readonly number[])[]): readonly number[] {
  const length = Math.max(0, ...all.map((counts) => counts.length));
  return Array.from({ length }, (_, bucket) => all.reduce((sum, counts) => sum + (counts[bucket] ?? 0), 0));
}

/** A histogram of durations. */
export class Durations {
  /** One count per bucket. Trailing empty buckets are omitted. */
  readonly counts: number[] = [];
  sumMs = 0;

  add(ms: number): void {
    const { counts } = this;
    const bucket = bucketOf(ms);
    while (counts.length <= bucket) counts.push(0);
    counts[bucket] = (counts[bucket] ?? 0) + 1;
    this.sumMs += ms;
  }
}
