import { TICK_MS } from "../base/limits.ts";

/** A tick this late means that this process was paused. */
const LATE_TICK_MS = 4 * TICK_MS;

/** Notices pauses of this process by the lateness of its ticks. */
export class Pauses {
  /** When the next tick should come. */
  expectedMs = Number.NEGATIVE_INFINITY;
  #wasLate = false;

  /** Whether a tick is overdue. False before the first one. */
  isEnding(nowMs: number): boolean {
    return Number.isFinite(this.expectedMs) && nowMs - this.expectedMs > LATE_TICK_MS;
  }

  /**
   * Call for each tick. After a pause, answers may wait in the socket, so the tick must leave the time-outs to the next
   * one. Two in a row never do, or a slow process would never time out.
   */
  skipsTick(nowMs: number): boolean {
    this.#wasLate = nowMs - this.expectedMs > LATE_TICK_MS && !this.#wasLate;
    this.expectedMs = nowMs + TICK_MS;
    return this.#wasLate;
  }
}
