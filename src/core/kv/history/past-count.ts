import type { Bound } from "../../base/bounds.ts";
import type { KeyInterval, ListedHead } from "../key-record.ts";
import type { Counted } from "../state.ts";
import { type HeadLists, isTombstone, knownHeads, newestOf, workOf } from "./known-keys.ts";
import { NextChange } from "./next-change.ts";
import type { PastSource } from "./past-record.ts";
import type { WorkBudget } from "./work-budget.ts";

export interface CountQuery extends KeyInterval {
  /** Must be at least `compacted` on every call to `run`. */
  readonly revision: number;
  /** Approximate work limit, which keeps the reply within its timeout. Each key costs at least one unit. */
  readonly workMax: Bound;
  /** Selects the keys to count. Defaults to all. */
  readonly includes?: (key: Uint8Array) => boolean;
}

/**
 * Incrementally counts the keys in an interval as of a revision. Old records are not needed, because a key's next
 * change shows whether it existed.
 */
export class PastCount {
  readonly query: CountQuery;
  readonly #source: PastSource<HeadLists>;
  /** All keys before this one have been processed. */
  #start: Uint8Array;
  /** The search for the key at `#start`, if it takes more than one iteration. */
  #search: NextChange | undefined;
  #keys = 0;
  #work = 0;

  constructor(source: PastSource<HeadLists>, query: CountQuery) {
    this.query = query;
    this.#source = source;
    this.#start = query.start;
  }

  /** Returns undefined if the work budget runs out. */
  run(budget: WorkBudget): Counted | undefined {
    // Finish the search in progress, or the next request would have to restart it.
    if (this.query.workMax.isReachedBy(this.#work) && this.#search === undefined)
      return { keys: this.#keys, nextKey: this.#start };
    const { spent } = budget;
    const hasEnded = this.#walk(budget);
    this.#work += budget.spent - spent;
    return hasEnded ? { keys: this.#keys, nextKey: undefined } : undefined;
  }

  #walk(budget: WorkBudget): boolean {
    const { state } = this.#source;
    const { end, includes } = this.query;
    for (const [key, known] of knownHeads(state, { start: this.#start, end })) {
      this.#start = key;
      if (budget.isSpent) return false;
      const existed = (includes?.(key) ?? true) && this.#existed(key, known, budget);
      if (existed === undefined) return false;
      if (existed) this.#keys++;
      budget.spend(workOf(known));
    }
    return true;
  }

  /** Undefined if the budget ran out before the answer was known. */
  #existed(key: Uint8Array, known: ListedHead | number, budget: WorkBudget): boolean | undefined {
    const { revision } = this.query;
    if (isTombstone(known) && known <= revision) return false;
    if (!isTombstone(known) && known.createRevision <= revision) return true;
    const search = this.#search ?? new NextChange(this.#source.events, key, revision, newestOf(known));
    const next = search.run(budget);
    this.#search = next === undefined ? search : undefined;
    return next && next.replacedBy !== "absent" && next.replacedBy !== "none";
  }
}
