/**
 * A seed that once failed, and what it found. It reaches that case only until the draws or the timing of the code change,
 * and must then be removed. So each fix needs a test of its own as well.
 */
export interface PastFailure {
  readonly seed: number;
  readonly found: string;
}

export const PAST_FAILURES: readonly PastFailure[] = [
  { seed: 675, found: "the lab expected a watch to roam, although all its links had ended of old age" },
  { seed: 1322, found: "a damaged key sent new rows astray, and a read then missed a sound key" },
];
