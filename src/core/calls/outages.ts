// The outer retry. A call repeats its request until its deadline, and then fails. What has no deadline of its own, such as
// a watch or the wait for a lock, makes a new call after a pause, for as long as the failure may pass.

import { KvdError } from "../base/errors.ts";
import type { Timers } from "../base/seams.ts";
import { pause } from "./pause.ts";

/** The failed call has backed off for seconds already, so this pause need not grow. */
const PAUSE_MS = 250;

/** Repeats a read until it is answered, fails for good, or `signal` fires. `onOutage` may throw to end the retries. */
export async function throughOutages<Answer>(
  read: () => Promise<Answer>,
  timers: Timers,
  signal?: AbortSignal,
  onOutage?: (error: KvdError, isFirst: boolean) => void,
): Promise<Answer> {
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await read();
    } catch (error) {
      if (signal?.aborted || !(error instanceof KvdError) || !error.failure.retryable) throw error;
      onOutage?.(error, isFirst);
      await pauseForOutage(timers, signal);
    }
  }
}

/** For a loop that chooses its next read anew after each failure. */
export function pauseForOutage(timers: Timers, signal?: AbortSignal): Promise<void> {
  return pause(timers, PAUSE_MS, signal);
}
