import { TICK_MS } from "../../core/base/limits.ts";
import type { Clock, Timer, Timers } from "../../core/base/seams.ts";
import { Pauses, TOLERANCES_MS } from "../../core/transport/pauses.ts";

/** A tick is put off only by more than this, because a new timer has its cost too. */
const PUT_OFF_MS_MIN = 200;

/**
 * Ticks only when something is due. A process may hold a thousand clients that wait for a busy node, and a tick of each
 * every TICK_MS would take a whole processor.
 */
export class TickTimer {
  readonly #system: { readonly clock: Clock; readonly timers: Timers };
  readonly #onTick: (lateMs: number) => void;
  readonly #pauses = new Pauses(TOLERANCES_MS.clientTimer);
  #timer: Timer | undefined;
  /** The time of the next tick. Infinite while none is planned. */
  #dueMs = Number.POSITIVE_INFINITY;

  /** `onTick` gets the delay of the tick, and has to plan the next. */
  constructor(system: { readonly clock: Clock; readonly timers: Timers }, onTick: (lateMs: number) => void) {
    this.#system = system;
    this.#onTick = onTick;
  }

  /** Brings the next tick forward to `dueMs`, but no nearer than TICK_MS. Returns the time of that tick. */
  tickBy(dueMs: number, nowMs: number): number {
    const delayMs = Math.max(TICK_MS, Math.ceil(dueMs - nowMs));
    if (nowMs + delayMs < this.#dueMs - 1) this.#set(delayMs, nowMs);
    return this.#dueMs;
  }

  /** Like `tickBy`, for a caller that knows of no work before `dueMs`. An overdue tick stays, because it shows a pause. */
  tickAt(dueMs: number, nowMs: number): number {
    if (nowMs < this.#dueMs && dueMs > this.#dueMs + PUT_OFF_MS_MIN)
      this.#set(Math.ceil(dueMs - nowMs), nowMs);
    return this.tickBy(dueMs, nowMs);
  }

  /** No tick follows, whatever is planned later. */
  stop(): void {
    this.#timer?.cancel();
    this.#dueMs = Number.NEGATIVE_INFINITY;
  }

  #set(delayMs: number, nowMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#system.timers.after(delayMs, this.#onTimer);
    this.#dueMs = nowMs + delayMs;
  }

  readonly #onTimer = (): void =>
    this.#pauses.runTick(this.#system.clock.nowMs() - this.#dueMs, this.#system.timers, this.#tick);

  readonly #tick = (): void => {
    if (this.#dueMs === Number.NEGATIVE_INFINITY) return;
    const lateMs = this.#system.clock.nowMs() - this.#dueMs;
    this.#dueMs = Number.POSITIVE_INFINITY;
    this.#onTick(lateMs);
  };
}
