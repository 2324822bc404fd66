import type { Clock } from "./seams.ts";

/** Smaller differences between the clocks are rounding or drift. The leader lease has a larger margin. */
const NOISE_MS = 5;

/**
 * A monotonic clock that includes time spent in system suspend. The system's monotonic clock stops during suspend, but
 * the wall clock does not. A wall clock that is set forward looks the same, so use this clock only where it is safe to
 * overestimate the time that has passed: at the holder of a lease, never at its grantor.
 */
export class SuspensionClock implements Clock {
  readonly #clock: Clock;
  #offsetMs: number;
  #suspendedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#offsetMs = clock.wallMs() - clock.nowMs();
  }

  nowMs(): number {
    const nowMs = this.#clock.nowMs();
    this.notice();
    return nowMs + this.#suspendedMs;
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  /** Returns how long the machine has been suspended since this clock was last read. */
  notice(): number {
    const offsetMs = this.#clock.wallMs() - this.#clock.nowMs();
    const gapMs = offsetMs - this.#offsetMs;
    this.#offsetMs = offsetMs;
    if (gapMs < NOISE_MS) return 0;
    this.#suspendedMs += gapMs;
    return gapMs;
  }
}
