import type { Timers } from "../base/seams.ts";

/** Resolves after a delay, or when the signal fires. */
export function pause(timers: Pick<Timers, "after">, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = timers.after(delayMs, end);
    signal?.addEventListener("abort", end);
  });
}
