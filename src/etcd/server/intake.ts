import type { Timers } from "../../base/seams.ts";

/** The calls that begin in one pass of the event loop. They take a few milliseconds. */
export const PASS_CALLS = 32;
/** Beyond this many, each further call begins at once, so that the door's limits see it. */
export const WAITING_CALLS_MAX = 4_096;

/**
 * Spreads the beginnings of many calls over several passes of the event loop, one connection after the other. One read of a
 * socket can hold thousands of calls, and no answer or renewal would pass the door while it decodes them all.
 */
export class Intake {
  readonly #timers: Pick<Timers, "soon">;
  /** By connection, in the order of their turns. */
  readonly #lines = new Map<object, (() => void)[]>();
  #waiting = 0;
  /** To save callbacks, this count starts anew only after it has reached `PASS_CALLS`. */
  #begun = 0;

  constructor(timers: Pick<Timers, "soon">) {
    this.#timers = timers;
  }

  add(connection: object, begin: () => void): void {
    if (this.#begun < PASS_CALLS || this.#waiting >= WAITING_CALLS_MAX) return this.#begin(begin);
    const line = this.#lines.get(connection) ?? [];
    line.push(begin);
    this.#lines.set(connection, line);
    this.#waiting++;
  }

  #begin(begin: () => void): void {
    if (++this.#begun === PASS_CALLS) this.#timers.soon(() => this.#onPassEnded());
    begin();
  }

  #onPassEnded(): void {
    this.#begun = 0;
    for (const [connection, line] of this.#lines) {
      if (this.#begun >= PASS_CALLS) return;
      this.#lines.delete(connection);
      if (line.length > 1) this.#lines.set(connection, line);
      this.#waiting--;
      this.#begin(line.shift() as () => void);
    }
  }
}
