// A process that was paused has heard nothing, so each peer looks silent and each request overdue. The answers probably wait
// in its socket. So whatever judges timeouts first asks how late its own tick is.

import { HEARTBEAT_MS, TICK_MS } from "./limits.ts";

/** A busy event loop is late by up to this much. */
const TOLERANCE_MS = HEARTBEAT_MS;

/** The pause that a tick this late shows; 0 if it shows none. */
export function pauseMsOf(lateMs: number): number {
  return Math.max(0, lateMs - TOLERANCE_MS);
}

/** Decides which ticks follow a pause of this process. */
export class Pauses {
  /** When the next tick should come, for an owner whose timer does not tell its lateness. */
  expectedMs = Number.NEGATIVE_INFINITY;
  #hasSkipped = false;

  /** Whether a tick must leave the timeouts to the next one. Two in a row never do, or a slow process would never time out. */
  skips(lateMs: number): boolean {
    this.#hasSkipped = pauseMsOf(lateMs) > 0 && !this.#hasSkipped;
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
    return Number.isFinite(this.expectedMs) && pauseMsOf(nowMs - this.expectedMs) > 0;
  }
}
