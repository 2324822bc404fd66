import type { Clock } from "../../../core/base/seams.ts";

/**
 * The clock of a group's replica. It pauses while the group is quiescent, so none of the protocol's timeouts fire. Pausing is
 * safe because only the leader's lease relies on a clock, and a group with a lease never quiesces.
 */
export class PausingClock {
  readonly #clock: Clock;
  #skippedMs = 0;
  /** Measured on this clock. */
  #pausedAtMs = Number.NEGATIVE_INFINITY;
  #lastMs = Number.NEGATIVE_INFINITY;
  /** Measured on the real clock. */
  #pause: { readonly fromMs: number; readonly untilMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isPaused(): boolean {
    return this.leftMs > 0;
  }

  /** The time remaining in the current pause, or 0 if not paused. */
  get leftMs(): number {
    return this.#pause === undefined ? 0 : Math.max(0, this.#pause.untilMs - this.#clock.nowMs());
  }

  /** How long this clock has run since its last pause. */
  get runningMs(): number {
    return this.nowMs() - this.#pausedAtMs;
  }

  nowMs(): number {
    // Clamp so that a rounding error cannot move time backward.
    this.#lastMs = Math.max(this.#lastMs, this.#withoutPause(this.#clock.nowMs()) - this.#skippedMs);
    return this.#lastMs;
  }

  pause(forMs = Number.POSITIVE_INFINITY): void {
    this.resume();
    const nowMs = this.#clock.nowMs();
    this.#pause = { fromMs: nowMs, untilMs: nowMs + forMs };
    this.#pausedAtMs = this.nowMs();
  }

  /** Adds elapsed time that the machine's clock did not count. */
  advance(ms: number): void {
    this.#skippedMs -= ms;
  }

  resume(): void {
    if (this.#pause === undefined) return;
    const nowMs = this.#clock.nowMs();
    this.#skippedMs += nowMs - this.#withoutPause(nowMs);
    this.#pause = undefined;
  }

  #withoutPause(realMs: number): number {
    const pause = this.#pause;
    return pause === undefined ? realMs : pause.fromMs + Math.max(0, realMs - pause.untilMs);
  }
}
