/**
 * The change history, used for watches, historical reads and undo.
 *
 * The state holds only the current record of each key. Changes are stored separately, in revision order. A change has
 * its key, the new record, and the revision of that key's previous change. The list supports two access patterns. A
 * watch scans it forward from a revision. A historical read follows one key's chain: the first change above revision R
 * leads to the record that the key had at R, and a key without such a change still has it.
 *
 * A large range delete removes most of its keys at later revisions (`kv/clearings.ts`). The list has such a late removal where it
 * was made, because watches continue meanwhile. A key's chain shows it at the revision of the delete, so no read sees a
 * partial delete.
 *
 * Compaction raises the lowest readable revision through the log, so all replicas agree on what can be read. Each node
 * removes compacted rows asynchronously, which never affects responses.
 */

import { assert, present } from "../../base/assert.ts";
import { BOUNDS } from "../../base/bounds.ts";
import type { KeyRecord } from "../key-record.ts";
import type { SlotEffects } from "../slot-effects.ts";
import type { AppliedState } from "../state.ts";
import type { Author, Authors } from "./authors.ts";
import { ChangeIndex, SEEK_COST } from "./change-index.ts";
import type { ChangeRecord, ChangeRow, EventReader, SeekCursor } from "./change-record.ts";
import { asInEffect, replacesRecord, touchedKey } from "./change-record.ts";
import { GrowthSpans } from "./growth-spans.ts";
import { firstChangeFrom } from "./revision-at.ts";
import type { WorkBudget } from "./work-budget.ts";

/** The bounds of the history and its author table, as of the last applied slot. */
export interface EventMarks {
  readonly revision: number;
  readonly compacted: number;
  readonly authors: Pick<Authors, "named">;
}

/** Reads retained changes from the state's rows. It never returns a compacted change. */
export class EventHistory implements EventReader {
  readonly growth: GrowthSpans;
  readonly #state: AppliedState;
  readonly #marks: EventMarks;
  readonly #index: ChangeIndex;
  /** Caches the timestamp of the revision last looked up for a late removal. */
  #timed: { readonly revision: number; readonly wallMs: number | undefined } | undefined;
  /** The index has been released up to this revision. */
  #released = 0;

  /** The caller must keep `marks` in sync with `state`. */
  constructor(state: AppliedState, marks: EventMarks, bounds = BOUNDS) {
    this.#index = new ChangeIndex(state, bounds.changeIndexBytes);
    this.growth = new GrowthSpans(marks.revision, bounds.growthSpans);
    this.#state = state;
    this.#marks = marks;
  }

  get revision(): number {
    return this.#marks.revision;
  }

  get compacted(): number {
    return this.#marks.compacted;
  }

  /** Call for each applied slot. It also frees what was cached about revisions that the slot has compacted. */
  onApplied(effects: SlotEffects): void {
    this.growth.add(effects);
    if (this.compacted > this.#released) this.#index.dropUpTo(this.compacted);
    this.#released = this.compacted;
  }

  *events(from: number): Iterable<ChangeRecord> {
    assert(from > this.compacted, "compacted revisions are never read");
    for (const { events } of this.#state.eventRows(from))
      for (const event of events)
        if (event.revision >= from && touchedKey(event) === undefined) yield this.#withTime(event);
  }

  *rows(from: number, firstPart: number): Iterable<ChangeRow> {
    assert(from > this.compacted, "compacted revisions are never read");
    let last = firstPart > 0 ? from : 0;
    for (const row of this.#state.eventRows(from, firstPart)) {
      const { revision, part } = row;
      if (revision === from && part < firstPart) continue;
      const events: ChangeRecord[] = [];
      for (const event of row.events)
        if (event.revision >= from && touchedKey(event) === undefined) events.push(this.#withTime(event));
      yield revision === last ? { events, within: { revision, part } } : { events };
      last = revision;
    }
  }

  at(key: Uint8Array, revision: number, budget?: WorkBudget): ChangeRecord {
    return this.#found(revision, this.#index.at(key, revision, budget));
  }

  seek(key: Uint8Array, revision: number, budget: WorkBudget, cursor: SeekCursor): ChangeRecord | undefined {
    const reached = cursor.part;
    let isRepeated = false;
    const change = this.#index.at(key, revision, budget, (part) => {
      isRepeated ||= part < reached;
      if (budget.isSpent && part > reached && !isRepeated) cursor.part = part;
      return cursor.part > reached;
    });
    if (change === undefined && cursor.part > reached) return undefined;
    cursor.part = 0;
    return this.#found(revision, change);
  }

  firstAfter(key: Uint8Array, revision: number, work: number, budget: WorkBudget): ChangeRecord | undefined {
    assert(revision >= this.compacted, "compacted revisions are never read");
    const change = this.#index.firstFrom(key, revision + 1, work, budget);
    return change && this.#withTime(change);
  }

  replacedBy(change: ChangeRecord, budget?: WorkBudget): KeyRecord | undefined | "forgotten" {
    if (!replacesRecord(change)) return undefined;
    const hidden = this.#state.hiddenBy?.(change);
    if (hidden !== undefined) {
      budget?.spend(SEEK_COST);
      return hidden;
    }
    const { key, previousRevision } = change;
    // A compacted change may not be trimmed yet, and a record received in a shard move has no local change.
    const record =
      previousRevision > this.compacted
        ? (this.#index.at(key, previousRevision, budget)?.record ?? this.#kept(change, budget))
        : (this.#kept(change, budget) ?? this.#index.at(key, previousRevision, budget)?.record);
    return record ?? "forgotten";
  }

  newest(key: Uint8Array): number {
    return this.#state.head(key)?.modRevision ?? this.#state.tombstone(key) ?? 0;
  }

  authorOf({ author }: ChangeRecord): Author | undefined {
    return author === undefined ? undefined : this.#marks.authors.named(author);
  }

  #found(revision: number, found: ChangeRecord | undefined): ChangeRecord {
    assert(revision > this.compacted, "compacted revisions are never read");
    const change = present(found, "I18: a key's history reaches back to the compacted revision");
    return change.effectiveRevision === undefined ? change : asInEffect(this.#withTime(change));
  }

  /** A compacted delete gets the oldest timestamp in the history. */
  #withTime(change: ChangeRecord): ChangeRecord {
    if (change.effectiveRevision === undefined) return change;
    const revision = Math.max(change.effectiveRevision, this.compacted + 1);
    if (this.#timed?.revision !== revision)
      this.#timed = { revision, wallMs: firstChangeFrom(this.#state, revision)?.wallMs };
    const effectiveMs = this.#timed.wallMs;
    return effectiveMs === undefined ? change : { ...change, effectiveMs };
  }

  #kept({ key, previousRevision }: ChangeRecord, budget: WorkBudget | undefined): KeyRecord | undefined {
    budget?.spend(SEEK_COST);
    for (const record of this.#state.replaced(key))
      if (record.modRevision === previousRevision) return record;
    return undefined;
  }
}
