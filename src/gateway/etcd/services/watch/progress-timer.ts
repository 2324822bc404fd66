import type { Timer, Timers } from "../../../../core/base/seams.ts";

/** One timer for the progress notifications of all streams. An API server has about sixty, which would each wake the process. */
export class ProgressTimer {
  readonly #timers: Timers;
  readonly #periodMs: number;
  readonly #actions = new Set<() => void>();
  #timer: Timer | undefined;

  constructor(timers: Timers, periodMs: number) {
    this.#timers = timers;
    this.#periodMs = periodMs;
  }

  add(action: () => void): void {
    this.#actions.add(action);
    this.#timer ??= this.#timers.every(this.#periodMs, () => {
      for (const due of this.#actions) due();
    });
  }

  remove(action: () => void): void {
    this.#actions.delete(action);
    if (this.#actions.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
