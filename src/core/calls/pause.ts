import type { Timers } from "../base/seams.ts";

/** Resolves after a delay. Rejects with the signal's reason once that has fired, as Node's timers do. */
export function pause(timers: Pick<Timers, "after">, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const onAbort = (): void => {
      timer.cancel();
      reject(signal?.reason);
    };
    const timer = timers.after(delayMs, () => {
      signal?.removeEventListener("abort", onAbort);
      resolve();
    });
    signal?.addEventListener("abort", onAbort, { once: true });
  });
}

/** For a retry loop, whose next request reports an abort with the error that its caller expects. */
export function pauseBeforeRetry(
  timers: Pick<Timers, "after">,
  delayMs: number,
  signal?: AbortSignal,
): Promise<void> {
  return pause(timers, delayMs, signal).catch(() => undefined);
}
