import { broken } from "../../../core/base/assert.ts";
import { compareBytes } from "../../../core/base/bytes.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { EVENT_ROW_BYTES_MAX } from "../../../core/base/limits.ts";
import type { ChangeRecord } from "../../../core/kv/history/change-record.ts";
import { EMPTY_ROW_BYTES, eventCount, placedEvents } from "../../../core/kv/history/event-layout.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import type { ChangeLocation } from "../../../core/kv/memtable/packed-rows.ts";
import { type FirstRows, PAGE_BYTES, type RangeBounds } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";
import { eventKey, readChunk, readRevision, readUserKey, userKey } from "../format/schema.ts";
import { unsealedOperation } from "../format/state-operation.ts";
import type { Sizes } from "../sizes.ts";
import type { ChangeCounts } from "../snapshot.ts";
import { type PinnedState, rowsAfter } from "./pinned-state.ts";
import type { ReplacedRecords } from "./replaced-records.ts";
import { isReferred } from "./value-references.ts";

/** A much larger step would block other work. */
const ROWS_PER_STEP_MAX = 256;
const BYTES_PER_STEP_MAX = 4 * 1024 * 1024;

/** The average number of changes per page. */
const PAGE_CONTENT_BYTES = 3200;

/** The properties of a flush that determine what its commit may trim. */
export interface TrimmingFlush {
  readonly compacted: number;
  /** The length of each change row that the flush adds. */
  readonly changeBytes: readonly number[];
  /** Notified of each change that is removed. */
  readonly replaced: Pick<ReplacedRecords, "onTrimmed" | "written" | "isRetained">;
  readonly before: TrimProgress;
}

/** The disk space that the values which one trim moves may take. */
export interface TrimSpace {
  readonly bytes: number;
  /** For the values of rows that free more than that. */
  readonly freeingBytes: number;
  /** Whether small values may move even if they then take more space than their row did. */
  readonly mayGrow: boolean;
  /** Each change may rewrite the pages of its key, which takes space until the commit is durable. */
  readonly changesMax: number;
}

/** What a row's removal would add to other tables. */
export interface RowMove {
  readonly bytes: number;
  readonly effect: "frees" | "neutral" | "grows";
}

/** What one trim tells the next. */
export interface TrimProgress {
  /** The oldest row that had no room to go. */
  readonly blocked?: RowMove | undefined;
  /** The search behind such a row for others that can go, which began when the history was compacted up to `compacted`. */
  readonly search?:
    | { readonly compacted: number; readonly last: Uint8Array; readonly isDone: boolean }
    | undefined;
}

/** Whether a trim would remove nothing, for lack of space. */
export function isTrimWaiting(
  { blocked, search }: TrimProgress,
  compacted: number,
  space: () => TrimSpace,
): boolean {
  if (blocked === undefined || search?.isDone !== true || search.compacted < compacted) return false;
  return blocked.bytes > roomFor(blocked, space());
}

/**
 * Trims the history on disk: removes some compacted changes, and their tombstones, in the commit of a flush. Moves each
 * value that a key still refers to into that key's row, and counts the rows that are there afterwards.
 *
 * A moved value needs new pages before its old ones are free, and may need more of them. When space is low, the trim
 * therefore skips the rows that do not fit, and so reaches the deleted and overwritten values behind them.
 */
export class HistoryTrim {
  readonly #stored: PinnedState;
  readonly #batch: TrimmingFlush;
  /** The remaining removal budget: about twice what the flush adds, so that a backlog drains without slow flushes. */
  readonly #allowance: { rows: number; bytes: number };
  /** Unsealed. These come before the flush's own rows, because the flush may write the same keys again. */
  readonly operations: RowOperation[] = [];
  /** Keys of the removed tombstones, as text. */
  readonly #removed = new Set<string>();
  #last: Uint8Array | undefined;
  /** An upper bound on the space that the removed rows' values need in other tables. */
  #movedBytes = 0;
  #changes = 0;
  #blocked: TrimProgress["blocked"];
  #search: TrimProgress["search"];
  /** With `#part`, the position of the last change row. */
  #revision: number;
  #part = Number.POSITIVE_INFINITY;
  #eventRows: number;
  #tombstones: number;

  constructor(stored: PinnedState, batch: TrimmingFlush, { trimRowsMin }: Sizes) {
    const { machine, counts } = stored.mark;
    this.#stored = stored;
    this.#batch = batch;
    this.#allowance = {
      rows: trimRowsMin + 2 * batch.changeBytes.length,
      bytes: batch.changeBytes.reduce((sum, bytes) => sum + 2 * bytes, trimRowsMin * PAGE_BYTES),
    };
    const { search } = batch.before;
    this.#search = search?.isDone && search.compacted < batch.compacted ? undefined : search;
    this.#revision = machine.revision;
    this.#eventRows = counts.eventRows;
    this.#tombstones = counts.tombstones;
  }

  /** The row counts once the flush is written. */
  get counts(): ChangeCounts {
    return { eventRows: this.#eventRows, tombstones: this.#tombstones };
  }

  get progress(): TrimProgress {
    return { blocked: this.#blocked, search: this.#search };
  }

  /** An estimate of the rows that the steps will read. */
  get wanted(): FirstRows {
    const bounds = forgottenRows(undefined, this.#batch.compacted);
    return { table: "events", ...bounds, pagesMax: Math.ceil(this.#allowance.bytes / PAGE_CONTENT_BYTES) };
  }

  /** Removes a bounded number of rows. True when there may be more. All steps share `space`. */
  step(space: TrimSpace): boolean {
    const { compacted } = this.#batch;
    if (this.#eventRows === 0 || compacted === 0) return false;
    let rows = 0;
    let bytes = 0;
    for (const { key, body } of this.#stored.bodies("events", forgottenRows(this.#last, compacted))) {
      if (this.#allowance.rows <= 0 || this.#allowance.bytes <= 0 || this.#changes > space.changesMax)
        return false;
      if (rows === ROWS_PER_STEP_MAX || bytes > BYTES_PER_STEP_MAX) return true;
      const move = this.#moveOf(key, body, space);
      const roomBytes = roomFor(move, space);
      if (move.bytes > roomBytes) {
        const searched = this.#blocked === undefined ? this.#search?.last : undefined;
        this.#blocked ??= move;
        if (searched !== undefined && compareBytes(key, searched) <= 0) {
          this.#last = searched;
          return true;
        }
      } else if (move.bytes > 0 && this.#movedBytes + move.bytes > roomBytes) return false;
      else {
        this.#movedBytes += move.bytes;
        this.#take(key, body);
      }
      this.#pass(key, body);
      rows++;
      bytes += body.length;
    }
    if (this.#blocked === undefined) this.#search = undefined;
    else this.#search &&= { ...this.#search, isDone: true };
    return false;
  }

  /** Counts a row of the flush. Call after all steps, with the change rows in order. */
  count(row: RowOperation): void {
    if (row.table === "events") this.countChanges(readRevision(row.key), readChunk(row.key));
    if (row.table !== "tombstones") return;
    const key = readUserKey(row.key);
    const wasThere = !this.#removed.has(keyText(key)) && this.#stored.tombstone(key) !== undefined;
    if (wasThere) this.#tombstones--;
    if (row.value !== undefined) this.#tombstones++;
  }

  /** Like `count`, for a change row. */
  countChanges(revision: number, part: number): void {
    const isAbove = revision > this.#revision || (revision === this.#revision && part > this.#part);
    // These rows are appended, and LMDB rejects out-of-order appends.
    if (!isAbove)
      broken(`I18: changes of revision ${revision} are out of order: they follow revision ${this.#revision}`);
    this.#revision = revision;
    this.#part = part;
    this.#eventRows++;
  }

  /** Trims matter most on a full disk, so if the estimate does not fit, this checks which values really move. */
  #moveOf(key: Uint8Array, body: Uint8Array, space: TrimSpace): RowMove {
    // A large value takes about as many pages in either table.
    const effect = body.length > EMPTY_ROW_BYTES + EVENT_ROW_BYTES_MAX ? "neutral" : "grows";
    const most = { bytes: storedBytesMax(body.length), effect } as const;
    if (this.#movedBytes + most.bytes <= roomFor(most, space)) return most;
    const [revision, part] = [readRevision(key), readChunk(key)];
    let bytes = 0;
    for (const [offset, event] of placedEvents(body)) {
      const isKept = this.#batch.replaced.isRetained(event.key);
      if (isKept || this.#mustMove(event, { revision, part, offset }))
        bytes +=
          event.record === undefined ? 0 : storedBytesMax(event.key.length + event.record.value.length);
    }
    return { bytes, effect: bytes <= body.length ? "frees" : effect };
  }

  #pass(key: Uint8Array, body: Uint8Array): void {
    this.#last = key;
    this.#allowance.rows--;
    this.#allowance.bytes -= body.length;
    if (this.#blocked === undefined) return;
    this.#search = { compacted: this.#search?.compacted ?? this.#batch.compacted, last: key, isDone: false };
  }

  #take(key: Uint8Array, body: Uint8Array): void {
    this.operations.push({ table: "events", key, value: undefined });
    this.#eventRows--;
    this.#changes += eventCount(body);
    const [revision, part] = [readRevision(key), readChunk(key)];
    const { replaced } = this.#batch;
    for (const [offset, event] of placedEvents(body)) {
      const text = keyText(event.key);
      replaced.onTrimmed(event, text);
      if (event.record === undefined) this.#removeTombstone(event);
      else if (this.#mustMove(event, { revision, part, offset }, text))
        this.operations.push(
          unsealedOperation(ROOT_GROUP, { table: "keys", key: event.key, record: event.record }),
        );
    }
  }

  #mustMove({ key, record }: ChangeRecord, place: ChangeLocation, text = keyText(key)): boolean {
    // If the same commit overwrote the moved value, LMDB would keep its pages.
    if (!isReferred(record) || this.#batch.replaced.written.has(text)) return false;
    return this.#stored.references.refers(userKey(ROOT_GROUP, key), place);
  }

  #removeTombstone({ key, revision }: ChangeRecord): void {
    // If the key has since been recreated and deleted again, its tombstone is newer and is kept.
    if (this.#stored.tombstone(key) !== revision) return;
    this.operations.push({ table: "tombstones", key: userKey(ROOT_GROUP, key), value: undefined });
    this.#removed.add(keyText(key));
    this.#tombstones--;
  }
}

/** Whether a trim would find more than this many changes, each of which may dirty the page of its key. */
export function trimsMoreThan(stored: PinnedState, compacted: number, changesMax: number): boolean {
  let changes = 0;
  for (const { body } of stored.bodies("events", forgottenRows(undefined, compacted))) {
    changes += eventCount(body);
    if (changes > changesMax) return true;
  }
  return false;
}

function roomFor({ effect }: RowMove, { bytes, freeingBytes, mayGrow }: TrimSpace): number {
  if (effect === "frees") return Math.max(bytes, freeingBytes);
  return effect === "neutral" || mayGrow ? bytes : 0;
}

/** Small rows leave their pages half empty, and a large one may waste most of its last page. */
function storedBytesMax(bytes: number): number {
  return bytes + Math.min(bytes, PAGE_BYTES);
}

function forgottenRows(after: Uint8Array | undefined, compacted: number): RangeBounds {
  return { ...rowsAfter(after), end: eventKey(ROOT_GROUP, compacted + 1, 0) };
}
