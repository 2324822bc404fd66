import type { Timers } from "../base/seams.ts";

/** The calls that begin in one pass of the event loop, by default. They take a few milliseconds. */
export const PASS_CALLS = 32;
/** Beyond this many, each further call begins at once, so that the limits of later stages see it. */
export const WAITING_CALLS_MAX = 4_096;

/**
 * Spreads the beginnings of many calls over several passes of the event loop, one line after the other. One pass can
 * bring thousands of calls to the gateway or the door, and no answer or renewal would pass while it handles them all.
 */
export class Intake {
  readonly #timers: Pick<Timers, "soon">;
  readonly #passCalls: number;
  /** In the order of their turns. */
  readonly #lines = new Map<unknown, (() => void)[]>();
  #waiting = 0;
  /** To save callbacks, this count starts anew only after it has reached `#passCalls`. */
  #begun = 0;

  constructor(timers: Pick<Timers, "soon">, passCalls = PASS_CALLS) {
    this.#timers = timers;
    this.#passCalls = passCalls;
  }

  /** Calls with the same `key` wait in one line. */
  add(key: unknown, begin: () => void): void {
    if (this.#begun < this.#passCalls || this.#waiting >= WAITING_CALLS_MAX) return this.#begin(begin);
    const line = this.#lines.get(key) ?? [];
    line.push(begin);
    this.#lines.set(key, line);
    this.#waiting++;
  }

  #begin(begin: () => void): void {
    if (++this.#begun === this.#passCalls) this.#timers.soon(() => this.#onPassEnded());
    begin();
  }

  #onPassEnded(): void {
    this.#begun = 0;
    for (const [key, line] of this.#lines) {
      if (this.#begun >= this.#passCalls) return;
      this.#lines.delete(key);
      if (line.length > 1) this.#lines.set(key, line);
      this.#waiting--;
      this.#begin(line.shift() as () => void);
    }
  }
}
