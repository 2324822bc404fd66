/**
 * Changes are stored in revision order, so a key's first change from some revision on can only be found by a scan. This
 * index remembers what such a scan has passed. The keys of a list, and its later pages, then share one scan.
 *
 * It is only a cache of immutable rows: it never goes stale, costs a write nothing, and is not stored.
 */

import type { Bound } from "../../base/bounds.ts";
import { equalBytes } from "../../base/bytes.ts";
import { keyText } from "../key-text.ts";
import type { AppliedState, EventRow } from "../state.ts";
import type { ChangeRecord } from "./change-record.ts";
import { findEvent } from "./event-layout.ts";
import { BYTES_PER_WORK, type WorkBudget } from "./work-budget.ts";

/** The cost of finding a row by its revision, in changes scanned. */
export const SEEK_COST = 8;
/** The same if only one change of the row is decoded. */
const PEEK_COST = 2;
/** Approximate memory overheads. An entry also takes the length of its key. */
const SCAN_BYTES = 400;
const ENTRY_BYTES = 80;

type Rows = Pick<AppliedState, "eventRows" | "peekEventRow">;
type RowPlace = Pick<EventRow, "revision" | "part">;

/** A scan of the changes from one revision on. */
interface Scan {
  readonly from: number;
  /** The row of each key's first change, among the rows before `next`. */
  readonly places: Map<string, RowPlace>;
  next: RowPlace;
  /** False once `places` has been emptied to stay within the bound. */
  isWhole: boolean;
  bytes: number;
}

/** Finds changes by key and revision. The caller decides whether they are compacted. */
export class ChangeIndex {
  readonly #state: Rows;
  readonly #bytesMax: Bound;
  /** By `from`, least recently used first. */
  readonly #scans = new Map<number, Scan>();
  /** The sum of their `bytes`. */
  #bytes = 0;

  constructor(state: Rows, bytesMax: Bound) {
    this.#state = state;
    this.#bytesMax = bytesMax;
  }

  /** The key's change at this revision, if there is one. */
  at(key: Uint8Array, revision: number, budget?: WorkBudget): ChangeRecord | undefined {
    // Most revisions have one row, and need no index.
    let found = this.#scans.has(revision)
      ? undefined
      : this.#read(key, revision, { revision, part: 0 }, budget);
    if (found === undefined) {
      const scan = this.#use(revision);
      const isOver = (): boolean => scan.next.revision > revision;
      found = this.#search(key, scan, isOver, budget);
      if (found === undefined && !scan.isWhole) {
        scan.next = { revision, part: 0 };
        found = this.#search(key, scan, isOver, budget);
      }
    }
    return found?.revision === revision ? found : undefined;
  }

  /** The key's first change from this revision on. Undefined if it is not found with about `work` more work. */
  firstFrom(key: Uint8Array, from: number, work: number, budget: WorkBudget): ChangeRecord | undefined {
    if (work === 0 && !this.#scans.has(from)) return undefined;
    const end = budget.spent + work;
    return this.#search(key, this.#use(from), () => budget.spent >= end, budget);
  }

  #search(key: Uint8Array, scan: Scan, isOver: () => boolean, budget?: WorkBudget): ChangeRecord | undefined {
    const name = keyText(key);
    const known = scan.places.get(name);
    if (known !== undefined)
      return this.#read(key, scan.from, known, budget) ?? this.#decode(key, scan.from, known);
    if (isOver()) return undefined;
    budget?.spend(SEEK_COST);
    for (const { revision, part, events } of this.#rowsFrom(scan.next)) {
      this.#makeRoom(scan);
      const place = { revision, part };
      let found: ChangeRecord | undefined;
      for (const event of events) {
        budget?.spend(1 + (event.record?.value.length ?? 0) / BYTES_PER_WORK);
        if (!isFirst(event, scan.from)) continue;
        const passed = keyText(event.key);
        if (scan.places.has(passed)) continue;
        scan.places.set(passed, place);
        this.#resize(scan, scan.bytes + ENTRY_BYTES + passed.length);
        if (passed === name) found = event;
      }
      scan.next = { revision, part: part + 1 };
      if (found !== undefined || isOver()) return found;
    }
    return undefined;
  }

  /** Looks only at the first row from this place on, which must not be beyond the key's first change. Damage can hide that row. */
  #read(key: Uint8Array, from: number, place: RowPlace, budget?: WorkBudget): ChangeRecord | undefined {
    const body = this.#state.peekEventRow?.(place.revision, place.part);
    const found = body && findEvent(body, key, from);
    budget?.spend(PEEK_COST + (body?.length ?? 0) / BYTES_PER_WORK);
    return found && isFirst(found, from) ? found : undefined;
  }

  /** Like `#read`, but a miss is certain. */
  #decode(key: Uint8Array, from: number, place: RowPlace): ChangeRecord | undefined {
    const [row] = this.#rowsFrom(place);
    return row?.events.find((event) => event.revision >= from && equalBytes(event.key, key));
  }

  *#rowsFrom({ revision, part }: RowPlace): Iterable<EventRow> {
    for (const row of this.#state.eventRows(revision, part))
      if (row.revision > revision || row.part >= part) yield row;
  }

  #use(from: number): Scan {
    const next = { revision: from, part: 0 };
    const scan = this.#scans.get(from) ?? { from, places: new Map(), next, isWhole: true, bytes: 0 };
    this.#scans.delete(from);
    this.#scans.set(from, scan);
    if (scan.bytes > 0) return scan;
    this.#resize(scan, SCAN_BYTES);
    this.#makeRoom(scan);
    return scan;
  }

  /** A scan that is too large by itself starts a new stretch. Ranges are written and read in order, so lookups follow it. */
  #makeRoom(current: Scan): void {
    while (this.#bytesMax.isExceededBy(this.#bytes)) {
      const [oldest = current] = this.#scans.values();
      if (oldest === current) {
        current.places.clear();
        current.isWhole = false;
        this.#resize(current, SCAN_BYTES);
        return;
      }
      this.#resize(oldest, 0);
      this.#scans.delete(oldest.from);
    }
  }

  #resize(scan: Scan, bytes: number): void {
    this.#bytes += bytes - scan.bytes;
    scan.bytes = bytes;
  }
}

/** Whether a change is its key's first one from this revision on. */
function isFirst({ revision, previousRevision }: ChangeRecord, from: number): boolean {
  return revision === from || (revision > from && previousRevision < from);
}
