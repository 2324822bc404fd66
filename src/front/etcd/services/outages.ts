import { pause } from "../../../client/calls/pause.ts";
import { KvdError } from "../../../core/base/errors.ts";
import type { Timers } from "../../../core/base/seams.ts";

/** The pause after a failed request. The library has retried it for seconds already. */
export const RETRY_MS = 250;

/**
 * Repeats a read until the store answers it, or the call ends. A stream must outlast an outage or an overload, because Go's
 * client gives up all of its watches when their stream ends with "no leader" or "too many requests".
 */
export async function throughOutages<Answer>(
  read: () => Promise<Answer>,
  timers: Timers,
  signal: AbortSignal,
): Promise<Answer> {
  for (;;) {
    try {
      return await read();
    } catch (error) {
      if (signal.aborted || !(error instanceof KvdError) || !error.failure.retryable) throw error;
      await pause(timers, RETRY_MS, signal);
    }
  }
}
