import type { Slot } from "../../../../core/base/ids.ts";

/** Confirmed indexes that are remembered until they are applied; more would tell little more. */
const CONFIRMED_MAX = 64;

interface Confirmed {
  readonly index: Slot;
  readonly askedMs: number;
}

/**
 * A bound on the age of the state here. Everything that was acknowledged at any node before a read index was asked for
 * is below that index, so it is in the state once the index is applied. The time of the question counts, not that of the
 * answer: no partition, pause or change of leader makes the state look younger than it is. Monotonic times in ms.
 */
export class Staleness {
  /** Ascending by index and by time; not applied yet. */
  readonly #confirmed: Confirmed[] = [];
  #freshMs: number | undefined;

  /** Notes the read index that this node asked for at `askedMs`. */
  confirm(index: Slot, askedMs: number): void {
    const last = this.#confirmed.at(-1);
    // An answer that was delayed tells less than the answer to a later question.
    if (last !== undefined && last.askedMs >= askedMs) return;
    while ((this.#confirmed.at(-1)?.index ?? 0) >= index && this.#confirmed.length > 0) this.#confirmed.pop();
    // The oldest ones stay: if they gave way to newer ones, none might ever be reached.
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

  /** Everything that was acknowledged longer ago is in the state; undefined while no index was confirmed. */
  ageMs(nowMs: number): number | undefined {
    return this.#freshMs === undefined ? undefined : nowMs - this.#freshMs;
  }
}
