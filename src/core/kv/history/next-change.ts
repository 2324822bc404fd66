import { assert } from "../../base/assert.ts";
import { equalBytes } from "../../base/bytes.ts";
import type { ChangeRecord, EventReader } from "./change-record.ts";
import { BYTES_PER_WORK, type WorkBudget } from "./work-budget.ts";

/** Scanning this many changes costs as much as finding one by its revision. */
const STEPS_UP = 8;

/**
 * Finds a key's first change above a revision, over several iterations. It alternates between two searches: backwards
 * through the key's own changes, and forwards through all changes from the revision. The first is fast for a key that
 * rarely changes, the second for one that changes often.
 */
export class NextChange {
  readonly #events: EventReader;
  readonly #key: Uint8Array;
  readonly #revision: number;
  /** The lowest of the key's changes above the revision that is known. */
  #lowest: ChangeRecord | undefined;
  /** All changes above the revision and below this are of other keys. */
  #up: number;
  /** The same holds for the rows of that revision below this part. */
  #part = 0;

  /** `revision` must be at least `compacted`, now and at each call of `run`. */
  constructor(events: EventReader, key: Uint8Array, revision: number) {
    this.#events = events;
    this.#key = key;
    this.#revision = revision;
    this.#up = revision + 1;
  }

  /** The change, or "none"; undefined when the budget ran out first. */
  run(budget: WorkBudget): ChangeRecord | "none" | undefined {
    this.#lowest ??= this.#newest(budget);
    if (this.#lowest === undefined) return "none";
    // Most keys have changed only once. They must not pay for reading the first row of the forward search.
    if (this.#lowest.previousRevision <= this.#revision) return this.#lowest;
    let steps = 0;
    for (const { events, within } of this.#events.rows(this.#up, this.#part)) {
      if (within?.revision === this.#up && steps > 0 && budget.isSpent) {
        this.#part = within.part;
        return undefined;
      }
      for (const event of events) {
        if (this.#lowest.previousRevision <= this.#revision) return this.#lowest;
        if (equalBytes(event.key, this.#key)) return event;
        if (event.revision > this.#up) {
          this.#up = event.revision;
          this.#part = 0;
          if (budget.isSpent) return undefined;
        }
        budget.spend(1 + (event.record?.value.length ?? 0) / BYTES_PER_WORK);
        if (++steps % STEPS_UP === 0)
          this.#lowest = this.#events.at(this.#key, this.#lowest.previousRevision, budget);
      }
    }
    assert(false, "I18: the forward search finds the change if the backward search does not");
  }

  #newest(budget: WorkBudget): ChangeRecord | undefined {
    const newest = this.#events.newest(this.#key);
    return newest <= this.#revision ? undefined : this.#events.at(this.#key, newest, budget);
  }
}
