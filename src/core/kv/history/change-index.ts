/**
 * Changes are stored in revision order, so a key's first change from some revision on can only be found by a scan. This
 * index remembers what such a scan has passed. The keys of a list, and its later pages, then share one scan.
 *
 * It is only a cache of immutable rows: it never goes stale, costs a write nothing, and is not stored.
 */

import type { Bound } from "../../base/bounds.ts";
import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import { EVENT_ROW_BYTES_MAX } from "../../base/limits.ts";
import { keyText } from "../key-text.ts";
import type { AppliedState, EventRow } from "../state.ts";
import type { ChangeRecord } from "./change-record.ts";
import { EMPTY_ROW_BYTES, findEvent } from "./event-layout.ts";
import { BYTES_PER_WORK, type WorkBudget } from "./work-budget.ts";

/** The cost of finding a row by its revision, in changes scanned. */
export const SEEK_COST = 8;
/** The same if only one change of the row is decoded. */
const PEEK_COST = 2;
/** Approximate memory overheads. An entry also takes the length of its key. */
const SCAN_BYTES = 400;
const ENTRY_BYTES = 80;
/** A longer row has only one change. */
const COPY_BYTES_MAX = EMPTY_ROW_BYTES + EVENT_ROW_BYTES_MAX;

type Rows = Pick<AppliedState, "eventRows" | "peekEventRow">;
type RowPlace = Pick<EventRow, "revision" | "part">;

/** A scan of the changes from one revision on. */
interface Scan {
  readonly from: number;
  /** The row of the first change of each key in [`low`, `high`), among the rows before `next`. */
  readonly places: Map<string, RowPlace>;
  next: RowPlace;
  /** All keys, until the scan outgrows the bound. */
  low: string;
  high: string | undefined;
  bytes: number;
}

/** The row that was last read for a revision. Its memory is reused, or keys in random order would each cost an allocation. */
class RowCopy {
  readonly #memory = new Uint8Array(COPY_BYTES_MAX);
  body = EMPTY_BYTES;
  revision = 0;

  set(revision: number, body: Uint8Array): void {
    this.#memory.set(body);
    this.body = this.#memory.subarray(0, body.length);
    this.revision = revision;
  }
}

/** Finds changes by key and revision. The caller decides whether they are compacted. */
export class ChangeIndex {
  readonly #state: Rows;
  readonly #bytesMax: Bound;
  /** By `from`, least recently used first. */
  readonly #scans = new Map<number, Scan>();
  /** The sum of their `bytes`. */
  #bytes = 0;
  /**
   * Newest first. Keys that were written together are often read together, and a list needs two rows for each key: that
   * of its next change, and that of its record.
   */
  readonly #copies: [RowCopy, RowCopy] = [new RowCopy(), new RowCopy()];

  constructor(state: Rows, bytesMax: Bound) {
    this.#state = state;
    this.#bytesMax = bytesMax;
  }

  /** The key's change at this revision, if there is one. A search in a large revision ends before the part that `pausesAt` names. */
  at(
    key: Uint8Array,
    revision: number,
    budget?: WorkBudget,
    pausesAt?: (part: number) => boolean,
  ): ChangeRecord | undefined {
    const copy = this.#copies.find((one) => one.revision === revision);
    const near = copy && findEvent(copy.body, key, revision);
    if (near?.revision === revision) {
      budget?.spend(1);
      return near;
    }
    // Most revisions have one row, and need no index.
    const found =
      (this.#scans.has(revision) ? undefined : this.#read(key, revision, { revision, part: 0 }, budget)) ??
      this.#search(
        key,
        revision,
        ({ next }) => next.revision > revision || pausesAt?.(next.part) === true,
        budget,
      );
    return found?.revision === revision ? found : undefined;
  }

  /** The key's first change from this revision on. Undefined if it is not found with about `work` more work. */
  firstFrom(key: Uint8Array, from: number, work: number, budget: WorkBudget): ChangeRecord | undefined {
    if (work === 0 && !this.#scans.has(from)) return undefined;
    const end = budget.spent + work;
    return this.#search(key, from, () => budget.spent >= end, budget);
  }

  /** Releases the scans that begin at or before this revision. */
  dropUpTo(revision: number): void {
    for (const scan of this.#scans.values()) if (scan.from <= revision) this.#drop(scan);
  }

  #search(
    key: Uint8Array,
    from: number,
    isOver: (scan: Scan) => boolean,
    budget?: WorkBudget,
  ): ChangeRecord | undefined {
    const name = keyText(key);
    const scan = this.#use(from, name);
    const known = scan.places.get(name);
    if (known !== undefined) return this.#read(key, from, known, budget) ?? this.#decode(key, from, known);
    if (isOver(scan)) return undefined;
    budget?.spend(SEEK_COST);
    for (const { revision, part, events } of this.#rowsFrom(scan.next)) {
      this.#makeRoom(scan, name);
      const place = { revision, part };
      let found: ChangeRecord | undefined;
      for (const event of events) {
        budget?.spend(1 + (event.record?.value.length ?? 0) / BYTES_PER_WORK);
        if (!isFirst(event, from)) continue;
        const passed = keyText(event.key);
        if (!covers(scan, passed) || scan.places.has(passed)) continue;
        scan.places.set(passed, place);
        this.#resize(scan, scan.bytes + ENTRY_BYTES + passed.length);
        if (passed === name) found = event;
      }
      scan.next = { revision, part: part + 1 };
      if (found !== undefined || isOver(scan)) return found;
    }
    return undefined;
  }

  /** Looks only at the first row from this place on, which must not be beyond the key's first change. Damage can hide that row. */
  #read(key: Uint8Array, from: number, place: RowPlace, budget?: WorkBudget): ChangeRecord | undefined {
    const body = this.#state.peekEventRow?.(place.revision, place.part);
    const found = body && findEvent(body, key, from);
    budget?.spend(PEEK_COST + (body?.length ?? 0) / BYTES_PER_WORK);
    if (body !== undefined && body.length <= COPY_BYTES_MAX && found?.revision === from) {
      if (this.#copies[0].revision !== from) this.#copies.reverse();
      this.#copies[0].set(from, body);
    }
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

  /** A scan that does not cover the key starts over. After a key beyond its range, a list needs only later ones. */
  #use(from: number, name: string): Scan {
    const known = this.#scans.get(from);
    if (known !== undefined && covers(known, name)) {
      this.#scans.delete(from);
      this.#scans.set(from, known);
      return known;
    }
    if (known !== undefined) this.#drop(known);
    const low = known === undefined || name < known.low ? "" : name;
    const scan = {
      from,
      places: new Map(),
      next: { revision: from, part: 0 },
      low,
      high: undefined,
      bytes: 0,
    };
    this.#scans.set(from, scan);
    this.#resize(scan, SCAN_BYTES);
    this.#makeRoom(scan, name);
    return scan;
  }

  #makeRoom(current: Scan, name: string): void {
    while (this.#bytesMax.isExceededBy(this.#bytes)) {
      const [oldest = current] = this.#scans.values();
      // The small scans of a list's own lookups must not evict its large one.
      const isLarge = oldest.bytes - SCAN_BYTES > this.#bytesMax.max / 2;
      if (oldest === current || isLarge) this.#narrow(oldest, name);
      else this.#drop(oldest);
      if (oldest === current) return;
    }
  }

  /** Keeps about half of the keys at most: those that a list reads next after `name`. */
  #narrow(scan: Scan, name: string): void {
    const ahead = [...scan.places.keys()].filter((passed) => passed >= name);
    if (name > scan.low) scan.low = name;
    // Sorting would stall the node. This is the median of keys that were written in order, and otherwise a random one.
    if (ahead.length > scan.places.size / 2) scan.high = ahead[ahead.length >> 1];
    for (const passed of scan.places.keys()) {
      if (covers(scan, passed)) continue;
      scan.places.delete(passed);
      this.#resize(scan, scan.bytes - ENTRY_BYTES - passed.length);
    }
  }

  #drop(scan: Scan): void {
    this.#resize(scan, 0);
    this.#scans.delete(scan.from);
  }

  #resize(scan: Scan, bytes: number): void {
    this.#bytes += bytes - scan.bytes;
    scan.bytes = bytes;
  }
}

function covers({ low, high }: Scan, name: string): boolean {
  return name >= low && (high === undefined || name < high);
}

/** Whether a change is its key's first one from this revision on. */
function isFirst({ revision, previousRevision }: ChangeRecord, from: number): boolean {
  return revision === from || (revision > from && previousRevision < from);
}
