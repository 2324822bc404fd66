import { assert } from "../../base/assert.ts";
import { BOUNDS, type Bounds } from "../../base/bounds.ts";
import { prefixEnd } from "../../base/bytes.ts";
import { isCovered } from "../clearings.ts";
import { encodeExecuted } from "../exactly-once/executed-layout.ts";
import { touchedKey } from "../history/change-record.ts";
import type { KeyRecord } from "../key-record.ts";
import { keyText } from "../key-text.ts";
import type { Machine } from "../machine.ts";
import { resultBytes } from "../result-memory.ts";
import type { ExecutedRecord } from "../slot-effects.ts";
import type { AppliedState } from "../state.ts";
import type { Move } from "./map.ts";
import type { CopyCursor, CopyPage, MovedRow, RowPosition } from "./page.ts";
import { isInScope } from "./shard.ts";
import { walkScope } from "./walk.ts";

/** Approximate size of a stored result, excluding its values. */
const RESULT_BYTES = 256;

/** The state of the source group. Must be at least as recent as the state used for earlier pages. */
export interface SourceState {
  readonly reader: AppliedState;
  readonly machine: Pick<
    Machine,
    "ownedShards" | "clearings" | "expiries" | "executed" | "revision" | "timeMs" | "wallMs"
  >;
}

/** Ends the copy from a lost group that has no survivor. The target group keeps the rows that it has received so far. */
export function emptyLastPage(cursor: CopyCursor, releasedAt: number): CopyPage {
  return {
    rows: [],
    results: encodeExecuted([]),
    next: { ...cursor, pages: cursor.pages + 1, nextKey: undefined, isCaughtUp: true },
    release: { revision: releasedAt, timeMs: 0 },
  };
}

/**
 * Builds the pages of a shard copy. A copy scans the keys, then the changes made since it started, then the
 * exactly-once table. Each row is sent with its current content, so the copy is complete once a page reaches the end of
 * all three.
 */
export class PageMaker {
  readonly #source: SourceState;
  readonly #rows = new Map<string, MovedRow>();
  readonly #results: ExecutedRecord[] = [];
  readonly #bounds: Bounds;
  #bytes = 0;
  #seen = 0;

  constructor(source: SourceState, bounds = BOUNDS) {
    this.#bounds = bounds;
    this.#source = source;
  }

  /** The page after `cursor`; undefined when this group is not the source of that move. */
  make(epoch: number, cursor: CopyCursor): CopyPage | undefined {
    const { part } = this.#source.machine.ownedShards;
    if (part?.move.epoch !== epoch || (part.kind !== "offered" && part.kind !== "released")) return undefined;
    return this.#page(part.move, cursor, part.pinned, part.kind === "released" ? part.releasedAt : undefined);
  }

  /**
   * Like `make`, on the survivor of a lost group, which can log neither an offer nor a release. The page contains the
   * survivor's rows regardless of its move state. `releasedAt` must be above all revisions of the group.
   */
  salvage(move: Move, cursor: CopyCursor, releasedAt: number): CopyPage {
    const { ownedShards, revision } = this.#source.machine;
    const first = { row: Math.min(ownedShards.pinned, revision) + 1, done: 0 };
    return this.#page(move, cursor.changes.row > 0 ? cursor : { ...cursor, changes: first }, 0, releasedAt);
  }

  #page(move: Move, cursor: CopyCursor, pinned: number, releasedAt: number | undefined): CopyPage {
    const { timeMs, wallMs } = this.#source.machine;
    const times = wallMs === 0 ? { timeMs } : { timeMs, wallMs };
    const nextKey = cursor.nextKey && this.#walk(move, cursor.nextKey);
    let { changes, results } = cursor;
    if (nextKey === undefined) {
      changes = this.#followChanges(move, changes.row > pinned ? changes : { row: pinned + 1, done: 0 });
      results = this.#followResults(results);
    }
    const isCaughtUp = nextKey === undefined && !this.#isFull();
    const rows = [...this.#rows.values()];
    return {
      rows,
      results: encodeExecuted(this.#results),
      next: {
        pages: cursor.pages + 1,
        keys: cursor.keys + rows.length,
        nextKey,
        changes,
        results,
        isCaughtUp,
      },
      release: isCaughtUp && releasedAt !== undefined ? { revision: releasedAt, ...times } : undefined,
    };
  }

  #isFull(): boolean {
    const { copyPageKeys, copyPageBytes, copyPageWork } = this.#bounds;
    return (
      copyPageKeys.isReachedBy(this.#rows.size) ||
      copyPageBytes.isReachedBy(this.#bytes) ||
      copyPageWork.isReachedBy(this.#seen)
    );
  }

  #walk(move: Move, start: Uint8Array): Uint8Array | undefined {
    return walkScope(
      this.#source.reader.range(start, prefixEnd(move.prefix)),
      move,
      (key, record) => {
        if (this.#isFull()) return false;
        this.#add(key, record);
        return true;
      },
      this.#bounds.shardScanRows,
    );
  }

  #followChanges(move: Move, from: RowPosition): RowPosition {
    const { reader, machine } = this.#source;
    let row = 0;
    let done = 0;
    for (const { events } of reader.eventRows(from.row)) {
      for (const event of events) {
        done = event.revision === row ? done + 1 : 0;
        row = event.revision;
        if (row < from.row || (row === from.row && done < from.done)) continue;
        if (this.#isFull()) return { row, done };
        // Large values cost more to skip.
        this.#seen += 1 + ((event.record?.value.length ?? 0) >>> 12);
        const key = touchedKey(event) ?? event.key;
        if (isInScope(key, move) && !this.#rows.has(keyText(key))) this.#add(key, reader.get(key));
      }
    }
    return { row: machine.revision + 1, done: 0 };
  }

  /** Sends all stored results, because they do not record their keys. Extra results are harmless. */
  #followResults(from: RowPosition): RowPosition {
    const { executed } = this.#source.machine;
    let next = from;
    for (const { slot, records } of executed.rowsFrom(from.row)) {
      for (const [done, record] of records.entries()) {
        if (slot === from.row && done < from.done) continue;
        if (this.#isFull()) return { row: slot, done };
        this.#seen++;
        if (record === undefined || !executed.holds(record)) continue;
        this.#results.push(record);
        this.#bytes +=
          RESULT_BYTES + (record.outcome.kind === "result" ? resultBytes(record.outcome.result) : 0);
      }
      next = { row: slot + 1, done: 0 };
    }
    return next;
  }

  #add(key: Uint8Array, stored: KeyRecord | undefined): void {
    const { clearings, expiries } = this.#source.machine;
    const text = keyText(key);
    // A lost group never finishes its range deletes.
    const isGone = stored !== undefined && isCovered(clearings, key, stored);
    const [record, expiry] = isGone ? [] : [stored, expiries.of(text)];
    assert(expiry?.kind !== "lease", "a sharded key has no lease");
    this.#rows.set(text, { key, record, expiresMs: expiry?.expiresMs });
    this.#bytes += key.length + (record?.value.length ?? 0);
  }
}
