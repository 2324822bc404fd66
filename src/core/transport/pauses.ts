// A process that was paused has heard nothing, so each peer looks silent and each request overdue. The answers probably wait
// in its socket. So whatever judges time-outs first asks how late its own tick is.

import { TICK_MS } from "../base/limits.ts";

/** A tick that is later than this shows a pause. The more a remedy delays, the longer a pause it needs. */
export const TOLERANCES_MS = {
  usual: 4 * TICK_MS,
  clientCalls: 9 * TICK_MS,
} as const;

/** Detects pauses of this process by the lateness of its ticks. */
export class Pauses {
  /** When the next tick should come, for an owner whose timer does not tell its lateness. */
  expectedMs = Number.NEGATIVE_INFINITY;
  readonly #toleranceMs: number;
  #hasSkipped = false;

  constructor(toleranceMs: number = TOLERANCES_MS.usual) {
    this.#toleranceMs = toleranceMs;
  }

  /** The pause that a tick this late shows; 0 if it shows none. */
  lengthMs(lateMs: number): number {
    return Math.max(0, lateMs - this.#toleranceMs);
  }

  /** Whether a tick must leave the time-outs to the next one. Two in a row never do, or a slow process would never time out. */
  skips(lateMs: number): boolean {
    this.#hasSkipped = this.lengthMs(lateMs) > 0 && !this.#hasSkipped;
    return this.#hasSkipped;
  }

  /** Like `skips`, by `expectedMs`. */
  skipsTick(nowMs: number): boolean {
    const lateMs = nowMs - this.expectedMs;
    this.expectedMs = nowMs + TICK_MS;
    return this.skips(lateMs);
  }

  /** Whether the expected tick is overdue. False before the first one. */
  isEnding(nowMs: number): boolean {
    return Number.isFinite(this.expectedMs) && this.lengthMs(nowMs - this.expectedMs) > 0;
  }
}
