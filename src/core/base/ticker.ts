import { TICK_MS } from "./limits.ts";
import type { Clock, Timer, Timers } from "./seams.ts";

/** Ticks go on this long after the last event, for its acknowledgements and first retransmissions. */
const AWAKE_TICKS = 10;
/** Events that come faster than this, such as the heartbeats of reads, do not each cause a tick. */
const FOLLOW_MS_MIN = 4 * TICK_MS;

export interface TickerDeps {
  readonly clock: Pick<Clock, "nowMs">;
  readonly timers: Pick<Timers, "after" | "every">;
}

/** Ticks every TICK_MS while something happens, and less often in quiescence: an idle process pays mostly for waking up. */
export class Ticker {
  readonly #deps: TickerDeps;
  readonly #onTick: (lateMs: number) => void;
  #state: "stopped" | "awake" | "quiescent" = "stopped";
  #timer: Timer | undefined;
  #dueMs = 0;
  #quiescedMs = 0;
  #quietTicks = 0;

  /** `onTick` gets the delay of the tick. */
  constructor(deps: TickerDeps, onTick: (lateMs: number) => void) {
    this.#deps = deps;
    this.#onTick = onTick;
  }

  start(): void {
    this.#timer?.cancel();
    this.#state = "awake";
    this.#dueMs = this.#deps.clock.nowMs() + TICK_MS;
    this.#timer = this.#deps.timers.every(TICK_MS, this.#tick);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#state = "stopped";
  }

  /** Call for each event that may set a time-out. */
  wake(): void {
    this.#quietTicks = 0;
    // A tick that is due sooner stays as it is.
    if (this.#state === "quiescent" && this.#dueMs - this.#deps.clock.nowMs() > TICK_MS) this.start();
  }

  /** Puts the next tick off until `delayMs` from now, unless something has happened lately. */
  quiesce(delayMs: number): void {
    if (this.#state === "stopped" || this.#quietTicks < AWAKE_TICKS) return;
    this.#timer?.cancel();
    this.#state = "quiescent";
    this.#quiescedMs = this.#deps.clock.nowMs();
    this.#dueMs = this.#quiescedMs + delayMs;
    this.#timer = this.#deps.timers.after(delayMs, this.#tick);
  }

  /**
   * Call for a regular event that wakes the process anyway. In quiescence the event replaces the timer, which fires only if
   * no further event comes within `delayMs`.
   */
  follow(delayMs: number): void {
    if (this.#quietTicks < AWAKE_TICKS) return;
    if (this.#state !== "quiescent") return this.quiesce(delayMs);
    const nowMs = this.#deps.clock.nowMs();
    // An overdue timer is about to fire, and tells the owner how late it is.
    if (nowMs > this.#dueMs) return;
    const isRepeat = nowMs - this.#quiescedMs < FOLLOW_MS_MIN && this.#dueMs <= nowMs + delayMs;
    if (isRepeat) return;
    this.quiesce(delayMs);
    this.#onTick(0);
  }

  readonly #tick = (): void => {
    const nowMs = this.#deps.clock.nowMs();
    const lateMs = nowMs - this.#dueMs;
    const ended = this.#timer;
    this.#dueMs = nowMs + TICK_MS;
    this.#quietTicks++;
    this.#onTick(lateMs);
    // Quiescence lasts for one tick, unless the owner has renewed it.
    if (this.#state === "quiescent" && this.#timer === ended) this.start();
  };
}
