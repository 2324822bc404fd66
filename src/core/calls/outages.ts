// The outer retry loop. A request is retried until its deadline and then fails. Operations without a deadline, such as
// watches and lock waits, start a new request after a pause for as long as the error is transient.

import { KvdError } from "../base/errors.ts";
import type { Timers } from "../base/seams.ts";
import { pauseBeforeRetry } from "./pause.ts";

/** The failed request has already backed off for seconds, so a fixed delay is enough. */
const PAUSE_MS = 250;

/** Retries a read until it is answered, fails permanently, or `signal` fires. `onOutage` may throw to end the retries. */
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

/** For loops that build a new read after each failure. */
export function pauseForOutage(timers: Timers, signal?: AbortSignal): Promise<void> {
  return pauseBeforeRetry(timers, PAUSE_MS, signal);
}
