import type { Slot } from "../../../core/base/ids.ts";

/** The maximum number of confirmed indexes tracked until they are applied. More would add little precision. */
const CONFIRMED_MAX = 64;

interface Confirmed {
  readonly index: Slot;
  readonly askedMs: number;
}

/**
 * An upper bound on local staleness. Every write acknowledged by any node before a read index was requested is below
 * that index, so it is visible once the index is applied. Age is measured from the request, not the reply, so no
 * partition, pause or leader change can understate it. Times are monotonic, in ms.
 */
export class Staleness {
  /** Unapplied entries, sorted by index and time. */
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

  /** All slots below `applied` have been applied. */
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
