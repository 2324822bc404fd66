import type { ChangeRecord, EventReader } from "./change-record.ts";
import { NextChange } from "./next-change.ts";
import type { WorkBudget } from "./work-budget.ts";

/** Lists a key's retained changes at `upTo` and earlier, newest first. May span several event loop iterations. */
export class PastChanges {
  readonly #events: EventReader;
  readonly #key: Uint8Array;
  readonly #first: NextChange;
  readonly #cursor = { part: 0 };
  /** The revision of the next change; undefined until the first one is found. */
  #revision: number | undefined;

  /** `upTo` must be at least `compacted` on every call to `run`. */
  constructor(events: EventReader, key: Uint8Array, upTo: number) {
    this.#events = events;
    this.#key = key;
    this.#first = new NextChange(events, key, upTo);
  }

  /** Passes changes to `take`, which returns false to stop. Returns false if the budget runs out first. */
  run(budget: WorkBudget, take: (event: ChangeRecord) => boolean): boolean {
    const { compacted } = this.#events;
    this.#revision ??= this.#first.run(budget)?.last;
    if (this.#revision === undefined) return false;
    while (this.#revision > compacted) {
      if (budget.isSpent) return false;
      const event = this.#events.seek(this.#key, this.#revision, budget, this.#cursor);
      if (event === undefined) return false;
      if (event.revision <= compacted || !take(event)) return true;
      this.#revision = event.previousRevision;
    }
    return true;
  }
}
