import { broken } from "../base/assert.ts";
import { countDeletes, decodeEvents } from "../kv/event-layout.ts";
import { keyText } from "../kv/key-text.ts";
import type { Row } from "../kv/slot-effects.ts";
import type { EventRow } from "../kv/state.ts";
import type { RowOperation } from "./lmdb-environment.ts";
import type { ChangeCounts } from "./snapshot.ts";
import type { Slice } from "./storage.ts";
import { TrimAllowance } from "./trim-allowance.ts";

/** Reading much more in one turn would hold up everything else. */
const ROWS_PER_STEP_MAX = 256;
const BYTES_PER_STEP_MAX = 4 * 1024 * 1024;

/** The changes on disk before the slice is written. */
export interface StoredChanges {
  /**
   * Rows of changes with keys above `after` and revisions up to `through`, ascending. Undefined `after`: from
   * the first row on.
   */
  rows(after: Uint8Array | undefined, through: number): Iterable<{ key: Uint8Array; body: Uint8Array }>;
  tombstone(key: Uint8Array): number | undefined;
  /** The operation that removes a key's tombstone. */
  removal(key: Uint8Array): RowOperation;
  /** The operation that moves a value out of this row of changes, if its key still refers to it. */
  rescue(key: Uint8Array, body: Uint8Array): RowOperation | undefined;
}

/**
 * Removes some of the forgotten changes from disk as part of a slice, with the tombstones that belong to
 * them, and counts the rows that are there afterwards.
 */
export class EventTrim {
  readonly #stored: StoredChanges;
  readonly #compacted: number;
  readonly #allowance: TrimAllowance;
  /** These come before the slice's own rows, because the slice may write the same keys again. */
  readonly operations: RowOperation[] = [];
  /** Keys of the removed tombstones, as text. */
  readonly #removed = new Set<string>();
  #last: Uint8Array | undefined;
  /** With `#part`, the position of the last row of changes. */
  #revision: number;
  #part = Number.POSITIVE_INFINITY;
  #eventRows: number;
  #tombstones: number;

  /** `before`: the row counts and the revision after the last slice. */
  constructor(
    stored: StoredChanges,
    slice: Slice,
    before: { readonly counts: ChangeCounts; readonly revision: number },
  ) {
    this.#stored = stored;
    this.#compacted = slice.meta.compacted;
    this.#allowance = new TrimAllowance(slice);
    this.#revision = before.revision;
    this.#eventRows = before.counts.eventRows;
    this.#tombstones = before.counts.tombstones;
  }

  /** The row counts once the slice is written. */
  get counts(): ChangeCounts {
    return { eventRows: this.#eventRows, tombstones: this.#tombstones };
  }

  /** Removes a bounded number of rows. True when there may be more to remove. */
  step(): boolean {
    if (this.#eventRows === 0 || this.#compacted === 0) return false;
    let rows = 0;
    let bytes = 0;
    for (const { key, body } of this.#stored.rows(this.#last, this.#compacted)) {
      if (this.#allowance.isSpent) return false;
      if (rows === ROWS_PER_STEP_MAX || bytes > BYTES_PER_STEP_MAX) return true;
      this.#take(key, body);
      rows++;
      bytes += body.length;
    }
    return false;
  }

  /** Counts a row of the slice. Call after all steps, with the rows of changes in their order. */
  count(row: Row): void {
    if (row.table === "events") this.#countChanges(row);
    if (row.table !== "tombstones") return;
    const wasThere = !this.#removed.has(keyText(row.key)) && this.#stored.tombstone(row.key) !== undefined;
    if (wasThere) this.#tombstones--;
    if (row.revision !== undefined) this.#tombstones++;
  }

  #countChanges({ revision, part }: EventRow): void {
    const isAbove = revision > this.#revision || (revision === this.#revision && part > this.#part);
    // These rows are appended, and LMDB would silently leave out one that is not in order.
    if (!isAbove)
      broken(`I18: changes of revision ${revision} are out of order: they follow revision ${this.#revision}`);
    this.#revision = revision;
    this.#part = part;
    this.#eventRows++;
  }

  #take(key: Uint8Array, body: Uint8Array): void {
    this.#last = key;
    this.#allowance.take(body.length);
    this.operations.push({ table: "events", key, value: undefined });
    this.#eventRows--;
    const rescue = this.#stored.rescue(key, body);
    if (rescue !== undefined) this.operations.push(rescue);
    if (countDeletes(body) === 0) return;
    for (const event of decodeEvents(body)) {
      // If the key was made and deleted again since, its tombstone is younger and stays.
      if (event.record !== undefined || this.#stored.tombstone(event.key) !== event.revision) continue;
      this.operations.push(this.#stored.removal(event.key));
      this.#removed.add(keyText(event.key));
      this.#tombstones--;
    }
  }
}
