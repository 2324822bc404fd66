import { BOUNDS, type Bounds } from "../../base/bounds.ts";
import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import type { KeyRecord } from "../key-record.ts";
import type { RangeQuery } from "../read-range.ts";
import type { StateReader } from "../state.ts";
import type { ChangeRecord } from "./change-record.ts";
import { type HeadLists, knownHeads, newestOf, workOf } from "./known-keys.ts";
import { NextChange } from "./next-change.ts";
import { type FoundRecord, PastRecord, type PastSource } from "./past-record.ts";
import { BYTES_PER_WORK, type WorkBudget } from "./work-budget.ts";

/**
 * The largest encoded size of a difference, excluding its key and values. A lower estimate could overfill the message,
 * because the last difference of a full page may add two of the largest values.
 */
const DIFFERENCE_BYTES = 256;

/** Both revisions are at least `compacted`, at each run. Only `since` may be 0, which stands for the empty store. */
export interface DifferencesQuery extends Omit<RangeQuery, "scope"> {
  readonly since: number;
  readonly revision: number;
  /** With `since` 0, treats each key's last change as compacted, so that it need not be found. */
  readonly recordsOnly?: boolean;
  /** Selects the keys to compare. Defaults to all. */
  readonly includes?: (key: Uint8Array) => boolean;
}

export interface KeyDifference {
  /** The key's last change up to `revision`. The time and author are missing if it has been compacted. */
  readonly last: ChangeRecord;
  /** The record at `since`. */
  readonly before: KeyRecord | undefined;
  /** The change that replaced `before`. */
  readonly next: ChangeRecord | undefined;
}

export interface DifferencesPage {
  readonly kind: "page";
  /** Sorted by key. May be empty even if more pages follow. */
  readonly differences: readonly KeyDifference[];
  /** Undefined at the end of the interval. */
  readonly nextKey: Uint8Array | undefined;
}

type Source = PastSource<Pick<StateReader, "get"> & HeadLists>;
type Forgotten = Extract<FoundRecord, { kind: "forgotten" }>;
type Known = Extract<FoundRecord, { kind: "known" }>;

const ABSENT: Known = { kind: "known", record: undefined };

/** In-progress history searches for one key. */
interface Searches {
  readonly later: NextChange;
  readonly before: PastRecord;
  readonly after: PastRecord;
}

/**
 * Incrementally computes one page of the keys whose values differ between two revisions. Values of unchanged keys are
 * not read. A diff against the empty store also includes keys whose last change is a retained delete.
 */
export class PastDifferences {
  readonly #source: Source;
  readonly #query: DifferencesQuery;
  readonly #bounds: Bounds;
  readonly #differences: KeyDifference[] = [];
  readonly #cursor = { part: 0 };
  /** All keys before this one have been processed. */
  #start: Uint8Array;
  /** The searches for the key at `#start`, while they are in progress. */
  #searches: Searches | undefined;
  #bytes = 0;
  #work = 0;

  constructor(source: Source, query: DifferencesQuery, bounds = BOUNDS) {
    this.#bounds = bounds;
    this.#source = source;
    this.#query = query;
    this.#start = query.start;
  }

  /** Returns the page, or `forgotten` if one of its records is missing. Returns undefined if the work budget runs out. */
  run(budget: WorkBudget): DifferencesPage | Forgotten | undefined {
    const found = this.#walk(budget);
    this.#work += budget.spent;
    return found;
  }

  #walk(budget: WorkBudget): DifferencesPage | Forgotten | undefined {
    const { state } = this.#source;
    const { end, since, includes } = this.#query;
    for (const [key, known] of knownHeads(state, { start: this.#start, end })) {
      this.#start = key;
      if (this.#searches === undefined && this.#isFull()) return this.#page(key);
      if (budget.isSpent) return undefined;
      const newest = newestOf(known);
      if (newest > since && (includes?.(key) ?? true)) {
        const outcome = this.#compare(key, newest, budget);
        if (outcome !== "done") return outcome;
        this.#searches = undefined;
      }
      budget.spend(workOf(known));
    }
    return this.#page(undefined);
  }

  #compare(key: Uint8Array, newest: number, budget: WorkBudget): "done" | Forgotten | undefined {
    const { events } = this.#source;
    const { since, revision, recordsOnly } = this.#query;
    this.#searches ??= {
      later: new NextChange(events, key, revision),
      before: new PastRecord(this.#source, key, since),
      after: new PastRecord(this.#source, key, revision),
    };
    const lastRevision = newest > revision ? this.#searches.later.run(budget)?.last : newest;
    if (lastRevision === undefined) return undefined;
    if (lastRevision <= since) return "done";
    if (lastRevision <= events.compacted || (recordsOnly && since === 0)) {
      const after = this.#searches.after.run(budget);
      if (after?.kind !== "known") return after;
      const last = { key, revision: lastRevision, record: after.record, previousRevision: 0 };
      return after.record === undefined ? "done" : this.#add(last, ABSENT, budget);
    }
    const last = events.seek(key, lastRevision, budget, this.#cursor);
    if (last === undefined) return undefined;
    if (last.revision <= since) return "done";
    if (since === 0) return this.#add(last, ABSENT, budget);
    if (last.previousRevision <= since) {
      const replaced = events.replacedBy(last, budget);
      return replaced === "forgotten"
        ? { kind: replaced, since: lastRevision }
        : this.#add(last, { kind: "known", record: replaced, next: last }, budget);
    }
    const before = this.#searches.before.run(budget);
    return before?.kind === "known" ? this.#add(last, before, budget) : before;
  }

  #add(last: ChangeRecord, { record: before, next }: Known, budget: WorkBudget): "done" {
    const { since, keysOnly } = this.#query;
    const valueBytes = (before?.value.length ?? 0) + (last.record?.value.length ?? 0);
    budget.spend(valueBytes / BYTES_PER_WORK);
    if (since > 0 && haveSameValue(before, last.record)) return "done";
    this.#bytes += DIFFERENCE_BYTES + last.key.length + (keysOnly ? 0 : valueBytes);
    if (!keysOnly) this.#differences.push({ last, before, next });
    else
      this.#differences.push({
        last: { ...last, record: headOf(last.record) },
        before: headOf(before),
        next,
      });
    return "done";
  }

  #isFull(): boolean {
    const { limit, bytesMax } = this.#query;
    const { pageEvents, pageEventBytes, diffWork } = this.#bounds;
    const count = this.#differences.length;
    if (count >= limit || this.#bytes >= bytesMax) return true;
    return (
      pageEvents.isReachedBy(count) ||
      pageEventBytes.isReachedBy(this.#bytes) ||
      diffWork.isReachedBy(this.#work)
    );
  }

  #page(nextKey: Uint8Array | undefined): DifferencesPage {
    return { kind: "page", differences: this.#differences, nextKey };
  }
}

/** Two missing records are considered equal. */
export function haveSameValue(left: KeyRecord | undefined, right: KeyRecord | undefined): boolean {
  return left === undefined || right === undefined ? left === right : equalBytes(left.value, right.value);
}

function headOf(record: KeyRecord | undefined): KeyRecord | undefined {
  return record && { ...record, value: EMPTY_BYTES };
}
