const FIRST_MS = 10;
/** Elections take a few hundred ms, so a longer pause would only add to an outage. */
export const BACK_OFF_MS_MAX = 250;

/** Backoff before a retry. It doubles with each attempt. */
export function doubledPauseMs(repeats: number): number {
  return Math.min(BACK_OFF_MS_MAX, FIRST_MS * 2 ** repeats);
}
