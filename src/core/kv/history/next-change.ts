import { assert } from "../../base/assert.ts";
import { equalBytes } from "../../base/bytes.ts";
import { asInEffect, type ChangeRecord, type EventReader, replacesRecord } from "./change-record.ts";
import { BYTES_PER_WORK, type WorkBudget } from "./work-budget.ts";

/** Scanning this many changes costs as much as finding one by its revision. */
const STEPS_UP = 8;

/** A key's state at a revision. */
export interface Standing {
  /** The key's last change up to that revision, for `EventReader.at`; 0 if unknown. */
  readonly last: number;
  /** The change that replaced the key's record at that revision. `absent`: there was no record. `none`: unchanged since. */
  readonly replacedBy: ChangeRecord | "absent" | "none";
}

/** An effective change and the revision at which it is stored. */
interface Found {
  readonly change: ChangeRecord;
  readonly stored: number;
}

/**
 * Incrementally finds a key's state at a revision by locating its next change. It alternates between two searches:
 * backwards through the key's own changes, and forwards through all changes from the revision. The first is fast for a
 * key that rarely changes, the second for one that changes often.
 */
export class NextChange {
  readonly #events: EventReader;
  readonly #key: Uint8Array;
  readonly #revision: number;
  /** The key's earliest known change stored above the revision. */
  #lowest: Found | undefined;
  /** All changes between the target revision and this one belong to other keys. */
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

  /** Returns undefined if the work budget runs out. */
  run(budget: WorkBudget): Standing | undefined {
    if (this.#lowest === undefined) {
      const newest = this.#events.newest(this.#key);
      if (newest <= this.#revision) return { last: newest, replacedBy: "none" };
      this.#lowest = this.#at(newest, budget);
    }
    const next = this.#search(this.#lowest, budget);
    if (next === undefined) return undefined;
    const { change, stored } = next;
    // A late removal is stored above the revision at which it took effect.
    if (change.revision <= this.#revision) return { last: stored, replacedBy: "absent" };
    return { last: change.previousRevision, replacedBy: replacesRecord(change) ? change : "absent" };
  }

  #search(first: Found, budget: WorkBudget): Found | undefined {
    let lowest = first;
    // Most keys have changed only once. Skip the cost of starting the forward search for them.
    if (lowest.change.previousRevision <= this.#revision) return lowest;
    let steps = 0;
    for (const { events, within } of this.#events.rows(this.#up, this.#part)) {
      if (within?.revision === this.#up && steps > 0 && budget.isSpent) {
        this.#part = within.part;
        return undefined;
      }
      for (const event of events) {
        if (lowest.change.previousRevision <= this.#revision) return lowest;
        if (equalBytes(event.key, this.#key)) return { change: asInEffect(event), stored: event.revision };
        if (event.revision > this.#up) {
          this.#up = event.revision;
          this.#part = 0;
          if (budget.isSpent) return undefined;
        }
        budget.spend(1 + (event.record?.value.length ?? 0) / BYTES_PER_WORK);
        if (++steps % STEPS_UP === 0)
          this.#lowest = lowest = this.#at(lowest.change.previousRevision, budget);
      }
    }
    assert(false, "I18: the forward search finds the change if the backward search does not");
  }

  #at(stored: number, budget: WorkBudget): Found {
    return { change: this.#events.at(this.#key, stored, budget), stored };
  }
}
