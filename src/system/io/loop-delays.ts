import { createHistogram } from "node:perf_hooks";
import type { Clock, Timer, Timers } from "../../core/base/seams.ts";

/** The minimum time for which the longest delay is remembered. */
const WINDOW_MS = 10 * 60_000;

/**
 * Timers that measure event loop delay by how late they fire. An active node always has a timer due within two
 * heartbeats, so any longer stall is detected. Node's built-in monitor would dominate an idle process's wakeups.
 */
export class LoopDelays implements Timers {
  /** In nanoseconds. Callers may reset it. */
  readonly histogram = createHistogram();
  readonly #timers: Timers;
  readonly #clock: Pick<Clock, "nowMs">;
  #window = 0;
  #longestMs = 0;
  #longestBeforeMs = 0;

  constructor(timers: Timers, clock: Pick<Clock, "nowMs">) {
    this.#timers = timers;
    this.#clock = clock;
  }

  /** The maximum delay over the last 10 to 20 minutes. */
  get longestMs(): number {
    this.#advance(this.#clock.nowMs());
    return Math.max(this.#longestMs, this.#longestBeforeMs);
  }

  after(delayMs: number, action: () => void): Timer {
    return this.#timers.after(delayMs, this.#measured(delayMs, action));
  }

  every(periodMs: number, action: () => void): Timer {
    return this.#timers.every(periodMs, this.#measured(periodMs, action));
  }

  soon(action: () => void): void {
    this.#timers.soon(action);
  }

  #measured(periodMs: number, action: () => void): () => void {
    let dueMs = this.#clock.nowMs() + periodMs;
    return () => {
      const nowMs = this.#clock.nowMs();
      this.#advance(nowMs);
      this.#longestMs = Math.max(this.#longestMs, nowMs - dueMs);
      // The histogram takes only positive integers.
      this.histogram.record(Math.max(1, Math.round((nowMs - dueMs) * 1e6)));
      dueMs = nowMs + periodMs;
      action();
    };
  }

  #advance(nowMs: number): void {
    const window = Math.floor(nowMs / WINDOW_MS);
    if (window === this.#window) return;
    this.#longestBeforeMs = window === this.#window + 1 ? this.#longestMs : 0;
    this.#longestMs = 0;
    this.#window = window;
  }
}
