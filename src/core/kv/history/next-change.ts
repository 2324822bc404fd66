import { asInEffect, type ChangeRecord, type EventReader, replacesRecord } from "./change-record.ts";
import type { WorkBudget } from "./work-budget.ts";

/** The forward scan gets this multiple of the work of a backward step, because other keys profit from it. */
const FORWARD_SHARE = 8;
/** A step into a large revision costs much more than this, but its share must not stall the node. */
const STEP_COST_MAX = 128;

/** A key's state at a revision. */
export interface Standing {
  /** The key's last change up to that revision, for `EventReader.at`; 0 if unknown. */
  readonly last: number;
  /** The change that replaced the key's record at that revision. `absent`: there was no record. `none`: unchanged since. */
  readonly replacedBy: ChangeRecord | "absent" | "none";
}

/**
 * Incrementally finds a key's state at a revision by locating its next change. It alternates between two searches:
 * backwards through the key's own changes, and forwards through all changes from the revision. The first is fast for a
 * key that rarely changes. The second is fast for one that changes often, and all keys share it, so a list scans each
 * change at most once. The keys that do not fit into its index (`change-index.ts`) are left to the first search.
 */
export class NextChange {
  readonly #events: EventReader;
  readonly #key: Uint8Array;
  readonly #revision: number;
  readonly #cursor = { part: 0 };
  /** The key's earliest known change above the revision, as stored. */
  #earliest: number | undefined;

  /**
   * `revision` must be at least `compacted`, now and at each call of `run`. `later` saves a lookup, if the caller knows a
   * change of the key above `revision`.
   */
  constructor(events: EventReader, key: Uint8Array, revision: number, later?: number) {
    this.#events = events;
    this.#key = key;
    this.#revision = revision;
    this.#earliest = later;
  }

  /** Returns undefined if the work budget runs out. */
  run(budget: WorkBudget): Standing | undefined {
    const [events, key, revision] = [this.#events, this.#key, this.#revision];
    let stored = this.#earliest ?? events.newest(key);
    if (stored <= revision) return { last: stored, replacedBy: "none" };
    let first = events.firstAfter(key, revision, 0, budget);
    while (first === undefined) {
      const { spent } = budget;
      const change = events.seek(key, stored, budget, this.#cursor);
      if (change === undefined) return undefined;
      if (change.previousRevision <= revision) return this.#standing(change, stored);
      this.#earliest = stored = change.previousRevision;
      first = events.firstAfter(
        key,
        revision,
        FORWARD_SHARE * Math.min(budget.spent - spent, STEP_COST_MAX),
        budget,
      );
      if (first === undefined && budget.isSpent) return undefined;
    }
    return this.#standing(asInEffect(first), first.revision);
  }

  #standing(change: ChangeRecord, stored: number): Standing {
    // A late removal is stored above the revision at which it took effect.
    if (change.revision <= this.#revision) return { last: stored, replacedBy: "absent" };
    return { last: change.previousRevision, replacedBy: replacesRecord(change) ? change : "absent" };
  }
}
