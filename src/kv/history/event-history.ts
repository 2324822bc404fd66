import { assert, present } from "../../base/assert.ts";
import { equalBytes } from "../../base/bytes.ts";
import { keyText } from "../key-text.ts";
import type { AppliedState } from "../state.ts";
import type { ChangeRecord, EventReader } from "./change-record.ts";
import { touchedKey } from "./change-record.ts";
import type { WorkBudget } from "./work-budget.ts";

/** How far the changes reach, as of the last applied slot. */
export interface EventMarks {
  readonly revision: number;
  readonly compacted: number;
}

/** The cost of finding a row by its revision, in changes looked at. */
const SEEK_COST = 8;
/** A revision is cached by key once a search in it has looked at more changes than this. */
const NARROW_CHANGES = 64;
/** Several revisions are cached, because a read of a deleted range alternates between those that created its keys. */
const WIDE_REVISIONS_MAX = 4;

/** The changes of one revision by their keys, as texts. */
interface WideRevision {
  readonly revision: number;
  readonly changes: ReadonlyMap<string, ChangeRecord>;
}

/** Reads the changes of the retained window from the rows of the state. It never returns a compacted change. */
export class EventHistory implements EventReader {
  readonly #state: AppliedState;
  readonly #marks: EventMarks;
  /** The one that was used last comes first. */
  #wide: readonly WideRevision[] = [];

  /** The caller keeps `marks` as recent as `state`. */
  constructor(state: AppliedState, marks: EventMarks) {
    this.#state = state;
    this.#marks = marks;
  }

  get revision(): number {
    return this.#marks.revision;
  }

  get compacted(): number {
    return this.#marks.compacted;
  }

  *events(from: number): Iterable<ChangeRecord> {
    assert(from > this.compacted, "compacted revisions are never read");
    for (const { events } of this.#state.eventRows(from))
      for (const event of events) if (event.revision >= from && touchedKey(event) === undefined) yield event;
  }

  at(key: Uint8Array, revision: number, budget?: WorkBudget): ChangeRecord {
    assert(revision > this.compacted, "compacted revisions are never read");
    const wide = this.#recall(revision);
    if (wide !== undefined) {
      budget?.spend(1);
      return present(
        wide.changes.get(keyText(key)),
        "I18: a revision in a key's history holds a change of that key",
      );
    }
    let looked = SEEK_COST;
    for (const row of this.#state.eventRows(revision)) {
      const { events } = row;
      looked += events.length;
      const found = events.find((event) => event.revision === revision && equalBytes(event.key, key));
      if (found !== undefined) {
        budget?.spend(looked);
        if (looked > NARROW_CHANGES) this.#remember(revision, budget);
        return found;
      }
      // The changes of one revision may go over several rows.
      if (row.revision > revision) break;
    }
    assert(false, "I18: a key's history reaches back to the compacted revision");
  }

  newest(key: Uint8Array): number {
    return this.#state.head(key)?.modRevision ?? this.#state.tombstone(key) ?? 0;
  }

  #recall(revision: number): WideRevision | undefined {
    const wide = this.#wide.find((known) => known.revision === revision);
    if (wide !== undefined && wide !== this.#wide[0])
      this.#wide = [wide, ...this.#wide.filter((other) => other !== wide)];
    return wide;
  }

  /** Caches a revision. Past changes are immutable, so the cache never goes stale. */
  #remember(revision: number, budget: WorkBudget | undefined): void {
    const changes = new Map<string, ChangeRecord>();
    for (const event of this.events(revision)) {
      if (event.revision > revision) break;
      changes.set(keyText(event.key), event);
    }
    budget?.spend(changes.size);
    this.#wide = [{ revision, changes }, ...this.#wide].slice(0, WIDE_REVISIONS_MAX);
  }
}
