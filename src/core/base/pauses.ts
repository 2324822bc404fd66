// After a process pause, every peer looks silent and every request overdue, although the replies are probably in the socket
// buffer. Code that checks timeouts therefore first checks how late its own tick is.

import { HEARTBEAT_MS, TICK_MS } from "./limits.ts";

/** Maximum delay expected from a busy event loop. */
const TOLERANCE_MS = HEARTBEAT_MS;

/** The process pause implied by a tick this late, or 0 if there was none. */
export function pauseMsOf(lateMs: number): number {
  return Math.max(0, lateMs - TOLERANCE_MS);
}

/** Detects process pauses from late ticks. */
export class Pauses {
  /** When the next tick is expected, for callers whose timer does not report its delay. */
  expectedMs = Number.NEGATIVE_INFINITY;
  #hasSkipped = false;

  /** Whether this tick should skip timeout checks. Never true twice in a row, or a slow process would never time out. */
  skips(lateMs: number): boolean {
    this.#hasSkipped = pauseMsOf(lateMs) > 0 && !this.#hasSkipped;
    return this.#hasSkipped;
  }

  /** Like `skips`, but computes the delay from `expectedMs`. */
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
