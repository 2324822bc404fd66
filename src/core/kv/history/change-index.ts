/**
 * Changes are stored in revision order, so a key's first change from some revision on can only be found by a scan. This
 * index remembers what such a scan has passed. The keys of a list, and its later pages, then share one scan.
 *
 * Scans serve two purposes, and each has its own memory, so that neither evicts the other's. One kind finds a key within a
 * revision of many rows, and must succeed. The other goes on through later revisions, and only saves work.
 *
 * It is only a cache of immutable rows: it never goes stale, costs a write nothing, and is not stored.
 */

import type { Bound } from "../../base/bounds.ts";
import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import { EVENT_ROW_BYTES_MAX } from "../../base/limits.ts";
import type { AppliedState, EventRow } from "../state.ts";
import type { ChangeRecord } from "./change-record.ts";
import { EMPTY_ROW_BYTES, findEvent } from "./event-layout.ts";
import { KeyPlaces, type RowPlace } from "./key-places.ts";
import { BYTES_PER_WORK, type WorkBudget } from "./work-budget.ts";

/** The cost of finding a row by its revision, in changes scanned. */
export const SEEK_COST = 8;
/** The same if only one change of the row is decoded. */
const PEEK_COST = 2;
/** The approximate memory of an empty scan. */
const SCAN_BYTES = 400;
/** A longer row has only one change. */
const COPY_BYTES_MAX = EMPTY_ROW_BYTES + EVENT_ROW_BYTES_MAX;

type Rows = Pick<AppliedState, "eventRows" | "peekEventRow">;

/** A scan of the changes from one revision on. */
interface Scan {
  readonly from: number;
  /** The row of each key's first change, among the rows before `next`. */
  readonly places: KeyPlaces;
  next: RowPlace;
  /** As last counted. */
  bytes: number;
}

/** Scans by their first revision, within a memory limit. */
class Scans {
  readonly #bytesMax: Bound;
  /** Least recently used first. */
  readonly #scans = new Map<number, Scan>();
  #bytes = 0;

  constructor(bytesMax: Bound) {
    this.#bytesMax = bytesMax;
  }

  has(from: number): boolean {
    return this.#scans.has(from);
  }

  /** Finds or begins a scan, and makes it the most recently used. */
  use(from: number): Scan {
    const known = this.#scans.get(from);
    const scan = known ?? { from, places: new KeyPlaces(), next: { revision: from, part: 0 }, bytes: 0 };
    this.#scans.delete(from);
    this.#scans.set(from, scan);
    if (known === undefined) this.recount(scan);
    return scan;
  }

  /** Call when a scan has grown. It evicts the others as needed. */
  recount(scan: Scan): void {
    const bytes = SCAN_BYTES + scan.places.bytes;
    this.#bytes += bytes - scan.bytes;
    scan.bytes = bytes;
    while (this.#bytesMax.isExceededBy(this.#bytes) && this.#scans.size > 1)
      this.#drop(this.#scans.values().next().value as Scan);
  }

  isFull(scan: Scan): boolean {
    return this.#bytesMax.isReachedBy(scan.bytes);
  }

  dropUpTo(revision: number): void {
    for (const scan of this.#scans.values()) if (scan.from <= revision) this.#drop(scan);
  }

  #drop(scan: Scan): void {
    this.#bytes -= scan.bytes;
    this.#scans.delete(scan.from);
  }
}

/** Which scan to continue, and how far. */
interface Search {
  readonly scans: Scans;
  readonly from: number;
  readonly isOver: (scan: Scan) => boolean;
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
  readonly #withinRevisions: Scans;
  readonly #forward: Scans;
  /**
   * Newest first. Keys that were written together are often read together, and a list needs two rows for each key: that
   * of its next change, and that of its record.
   */
  readonly #copies: [RowCopy, RowCopy] = [new RowCopy(), new RowCopy()];

  constructor(state: Rows, bytesMax: Bound) {
    this.#state = state;
    this.#withinRevisions = new Scans(bytesMax);
    this.#forward = new Scans(bytesMax);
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
    const scans = this.#withinRevisions;
    const isOver = ({ next }: Scan): boolean => next.revision > revision || pausesAt?.(next.part) === true;
    // Most revisions have one row, and need no index.
    const found =
      (scans.has(revision) ? undefined : this.#read(key, revision, { revision, part: 0 }, budget)) ??
      this.#search(key, { scans, from: revision, isOver }, budget);
    return found?.revision === revision ? found : undefined;
  }

  /** The key's first change from this revision on. Undefined if it is not found with about `work` more work, or within the memory limit. */
  firstFrom(key: Uint8Array, from: number, work: number, budget: WorkBudget): ChangeRecord | undefined {
    const [scans, end] = [this.#forward, budget.spent + work];
    if (work === 0 && !scans.has(from)) return undefined;
    return this.#search(
      key,
      { scans, from, isOver: (scan) => budget.spent >= end || scans.isFull(scan) },
      budget,
    );
  }

  /** Releases the scans that begin at or before this revision. */
  dropUpTo(revision: number): void {
    this.#withinRevisions.dropUpTo(revision);
    this.#forward.dropUpTo(revision);
  }

  #search(key: Uint8Array, { scans, from, isOver }: Search, budget?: WorkBudget): ChangeRecord | undefined {
    const scan = scans.use(from);
    for (const place of scan.places.candidates(key)) {
      const known = this.#read(key, from, place, budget) ?? this.#decode(key, from, place);
      if (known !== undefined) return known;
    }
    if (isOver(scan)) return undefined;
    budget?.spend(SEEK_COST);
    for (const row of this.#rowsFrom(scan.next)) {
      let found: ChangeRecord | undefined;
      for (const event of row.events) {
        budget?.spend(1 + (event.key.length + (event.record?.value.length ?? 0)) / BYTES_PER_WORK);
        if (!isFirst(event, from)) continue;
        scan.places.add(event.key, row);
        if (found === undefined && equalBytes(event.key, key)) found = event;
      }
      scan.next = { revision: row.revision, part: row.part + 1 };
      scans.recount(scan);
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
}

/** Whether a change is its key's first one from this revision on. */
function isFirst({ revision, previousRevision }: ChangeRecord, from: number): boolean {
  return revision === from || (revision > from && previousRevision < from);
}
