import type { Slot } from "../../../../core/base/ids.ts";

/** The maximum number of confirmed indexes tracked until they are applied. More would add little precision. */
const CONFIRMED_MAX = 64;

interface Confirmed {
  readonly index: Slot;
  readonly askedMs: number;
}

/**
 * A bound on the age of the state here. Everything that was acknowledged at any node before a read index was asked for is
 * below that index, so it is in the state once the index is applied. The time of the request counts, not that of the reply:
 * no partition, pause or change of leader makes the state look fresher than it is. Monotonic times in ms.
 */
export class Staleness {
  /** Ascending by index and by time; not applied yet. */
  readonly #confirmed: Confirmed[] = [];
  #freshMs: number | undefined;

  /** Records the read index requested at `askedMs`. */
  confirm(index: Slot, askedMs: number): void {
    const last = this.#confirmed.at(-1);
    // A delayed reply is superseded by the reply to a later request.
    if (last !== undefined && last.askedMs >= askedMs) return;
    while ((this.#confirmed.at(-1)?.index ?? 0) >= index && this.#confirmed.length > 0) this.#confirmed.pop();
    // Keep the oldest entries. If newer ones displaced them, none might ever be reached.
    if (this.#confirmed.length >= CONFIRMED_MAX) this.#confirmed.pop();
    this.#confirmed.push({ index, askedMs });
  }

  /** Everything below `applied` is in the state. */
  onApplied(applied: Slot): void {
    for (;;) {
      const first = this.#confirmed[0];
      if (first === undefined || first.index > applied) return;
      this.#confirmed.shift();
      this.#freshMs = Math.max(this.#freshMs ?? 0, first.askedMs);
    }
  }

  /** An upper bound on the state's staleness. Undefined until an index has been confirmed. */
  ageMs(nowMs: number): number | undefined {
    return this.#freshMs === undefined ? undefined : nowMs - this.#freshMs;
  }
}
