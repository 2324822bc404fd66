import { assert } from "../../base/assert.ts";
import { BOUNDS } from "../../base/bounds.ts";
import { concatBytes, equalBytes } from "../../base/bytes.ts";
import type { KeyRecord } from "../key-record.ts";
import { type RangeAnswer, RangePage, type RangeQuery } from "../read-range.ts";
import type { StateReader } from "../state.ts";
import type { ChangeRecord } from "./change-record.ts";
import { isTombstone, knownRecords, newestOf, type RecordLists } from "./known-keys.ts";
import { type FoundRecord, PastRecord, type PastSource } from "./past-record.ts";
import type { WorkBudget } from "./work-budget.ts";

/** The cost of moving to the next key, in changes scanned. */
const KEY_COST = 4;
const ZERO_BYTE = new Uint8Array(1);

export interface PastRangeQuery extends RangeQuery {
  /** Must be at least `compacted` on every call to `run`. */
  readonly revision: number;
  /** Selects the keys to read. Defaults to all. */
  readonly includes?: (key: Uint8Array) => boolean;
  /** Returns the TTL of a record, given the change that has replaced it, if any. */
  readonly timeLeftOf?: (key: Uint8Array, record: KeyRecord, next?: ChangeRecord) => number | undefined;
}

type Source = PastSource<StateReader & RecordLists>;

/**
 * Incrementally computes one page of an interval as of a past revision. It scans live keys and tombstones. Keys
 * unchanged since the revision are returned directly; the others are looked up in the history. History is immutable, so
 * concurrent writes cannot affect the page.
 */
export class PastRange {
  readonly #source: Source;
  readonly #query: PastRangeQuery;
  readonly #page: RangePage;
  /** All keys before this one have been processed. */
  #start: Uint8Array;
  /** The search for the key at `#start`, if it takes more than one iteration. */
  #search: PastRecord | undefined;

  constructor(source: Source, query: PastRangeQuery, bounds = BOUNDS) {
    this.#source = source;
    this.#query = query;
    this.#page = new RangePage(query, bounds);
    this.#start = query.start;
  }

  /** Returns the page, or `forgotten` if one of its records is missing. Returns undefined if the work budget runs out. */
  run(budget: WorkBudget): RangeAnswer | Extract<FoundRecord, { kind: "forgotten" }> | undefined {
    const { state } = this.#source;
    const { end, timeLeftOf } = this.#query;
    for (const [key, known] of knownRecords(state, { start: this.#start, end })) {
      const found = this.#find(key, known, budget);
      if (found === undefined) {
        this.#start = key;
        return undefined;
      }
      if (found.kind === "forgotten") return found;
      const { record, next } = found;
      if (record !== undefined && !this.#page.offer(key, record, timeLeftOf?.(key, record, next)))
        return this.#page.answer(true);
      budget.spend(KEY_COST);
      if (budget.isSpent) {
        this.#start = concatBytes([key, ZERO_BYTE]);
        return undefined;
      }
    }
    return this.#page.answer(false);
  }

  #find(key: Uint8Array, known: KeyRecord | number, budget: WorkBudget): FoundRecord | undefined {
    const { revision, includes } = this.#query;
    if (includes?.(key) === false) return { kind: "known", record: undefined };
    if (isTombstone(known) && known <= revision) return { kind: "known", record: undefined };
    if (!isTombstone(known) && known.modRevision <= revision) return { kind: "known", record: known };
    const search = this.#search ?? new PastRecord(this.#source, key, revision, newestOf(known));
    assert(equalBytes(search.key, key), "I18: a key with a change in the window has a record or a tombstone");
    const found = search.run(budget);
    this.#search = found === undefined ? search : undefined;
    return found;
  }
}
