import { TICK_MS } from "./limits.ts";
import type { Clock, Timer, Timers } from "./seams.ts";

/** Minimum delay for which a tick is rescheduled, because creating a timer also has a cost. */
const PUT_OFF_MS_MIN = 200;

/**
 * The tick timer for a node or client. It fires only when work is due, because wakeups dominate idle CPU usage. Ticks
 * are at least TICK_MS apart, so near deadlines share one, and a deadline that stays overdue cannot spin.
 */
export class TickTimer {
  readonly #system: { readonly clock: Clock; readonly timers: Timers };
  readonly #onTick: (lateMs: number) => void;
  #timer: Timer | undefined;
  /** The time of the next tick. Infinity if none is scheduled. */
  #dueMs = Number.POSITIVE_INFINITY;

  /** `onTick` receives the tick's delay and must schedule the next tick. */
  constructor(system: { readonly clock: Clock; readonly timers: Timers }, onTick: (lateMs: number) => void) {
    this.#system = system;
    this.#onTick = onTick;
  }

  get dueMs(): number {
    return this.#dueMs;
  }

  /** Whether the next tick is so close that no deadline could make it earlier. */
  isNear(nowMs: number): boolean {
    return this.#dueMs <= nowMs + TICK_MS + 1;
  }

  /** Advances the next tick to `dueMs`, with a minimum delay of TICK_MS. Returns the time of that tick. */
  tickBy(dueMs: number, nowMs: number): number {
    const delayMs = Math.max(TICK_MS, Math.ceil(dueMs - nowMs));
    if (nowMs + delayMs < this.#dueMs - 1) this.#set(delayMs, nowMs);
    return this.#dueMs;
  }

  /** Like `tickBy`, when no work is due before `dueMs`. An overdue tick is kept for pause detection. */
  tickAt(dueMs: number, nowMs: number): number {
    if (nowMs < this.#dueMs && dueMs > this.#dueMs + PUT_OFF_MS_MIN)
      this.#set(Math.ceil(dueMs - nowMs), nowMs);
    return this.tickBy(dueMs, nowMs);
  }

  /** Stops the timer permanently. */
  stop(): void {
    this.#timer?.cancel();
    this.#dueMs = Number.NEGATIVE_INFINITY;
  }

  #set(delayMs: number, nowMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#system.timers.after(delayMs, this.#onTimer);
    this.#dueMs = nowMs + delayMs;
  }

  /** Process input first. After a process pause, replies that seem overdue are probably in the socket buffer. */
  readonly #onTimer = (): void => this.#system.timers.soon(this.#tick);

  readonly #tick = (): void => {
    if (this.#dueMs === Number.NEGATIVE_INFINITY) return;
    const lateMs = this.#system.clock.nowMs() - this.#dueMs;
    this.#dueMs = Number.POSITIVE_INFINITY;
    this.#onTick(lateMs);
  };
}
