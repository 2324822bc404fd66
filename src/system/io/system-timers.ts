import { readdirSync, readFileSync } from "node:fs";
// Application tests may mock the global timers, but the cluster runs in real time.
import { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } from "node:timers";
import type { Timer, Timers } from "../../core/base/seams.ts";
import { pause as pauseOn } from "../../core/calls/pause.ts";

/** Node's maximum timer delay. A timer with a longer delay fires immediately. */
const DELAY_MS_MAX = 2 ** 31 - 1;

interface Ticking {
  readonly everyMs: number;
  readonly forMs?: number | undefined;
  readonly signal?: AbortSignal;
}

/** Event loop timers. They keep the process alive until canceled. */
export class SystemTimers implements Timers {
  after(delayMs: number, action: () => void): Timer & Disposable {
    let timeout: NodeJS.Timeout;
    let isUnref = false;
    const wait = (leftMs: number): void => {
      timeout =
        leftMs <= DELAY_MS_MAX
          ? setTimeout(action, leftMs)
          : setTimeout(() => wait(leftMs - DELAY_MS_MAX), DELAY_MS_MAX);
      if (isUnref) timeout.unref();
    };
    wait(delayMs);
    const cancel = (): void => clearTimeout(timeout);
    const unref = (): void => {
      isUnref = true;
      timeout.unref();
    };
    return { cancel, unref, [Symbol.dispose]: cancel };
  }

  every(periodMs: number, action: () => void): Timer & Disposable {
    const interval = setInterval(action, Math.min(periodMs, DELAY_MS_MAX));
    const cancel = (): void => clearInterval(interval);
    return { cancel, [Symbol.dispose]: cancel };
  }

  soon(action: () => void): void {
    setImmediate(action);
  }

  isOtherThreadBusy(): boolean {
    try {
      return readdirSync("/proc/self/task").some(
        (id) =>
          Number(id) !== process.pid && readFileSync(`/proc/self/task/${id}/stat`, "latin1").includes(") R "),
      );
    } catch {
      // The thread has just exited, or /proc is unavailable.
      return false;
    }
  }
}

/** `pause` in real time, for a delay of any length. */
export function pause(delayMs: number, signal?: AbortSignal): Promise<void> {
  return pauseOn(new SystemTimers(), delayMs, signal);
}

/** For polling. Yields at once, and again after each pause until `forMs` has passed. Rejects if `signal` ends a pause. */
export async function* ticks({
  everyMs,
  forMs = Number.POSITIVE_INFINITY,
  signal,
}: Ticking): AsyncGenerator<void> {
  const endMs = performance.now() + forMs;
  yield;
  while (performance.now() < endMs) yield await pause(everyMs, signal);
}
