/** A seed that once failed, and what it found. Remove it when a change of the draws gives it another world. */
export interface PastFailure {
  readonly seed: number;
  readonly found: string;
}

export const PAST_FAILURES: readonly PastFailure[] = [];
