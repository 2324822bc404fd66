import type { Clock } from "../../base/seams.ts";

/**
 * The clock of a group's replica. It stands still while the group rests, so none of the protocol's time-outs ends. That
 * is safe because only the leader's lease relies on a clock, and only home has one.
 */
export class PausingClock implements Clock {
  readonly #clock: Clock;
  #skippedMs = 0;
  #lastMs = Number.NEGATIVE_INFINITY;
  #isPaused = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  nowMs(): number {
    // The maximum keeps a rounding error from turning the time back.
    if (!this.#isPaused) this.#lastMs = Math.max(this.#lastMs, this.#clock.nowMs() - this.#skippedMs);
    return this.#lastMs;
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  pause(): void {
    this.nowMs();
    this.#isPaused = true;
  }

  resume(): void {
    if (this.#isPaused) this.#skippedMs = this.#clock.nowMs() - this.#lastMs;
    this.#isPaused = false;
  }
}
