import { isInInterval, type KeyInterval } from "../key-record.ts";
import type { ChangeReader, Counted, StoredCount } from "../state.ts";
import { SEEK_COST } from "./change-index.ts";
import { growthBy } from "./growth-spans.ts";
import type { HeadLists } from "./known-keys.ts";
import { type CountQuery, PastCount } from "./past-count.ts";
import type { PastSource } from "./past-record.ts";
import { BYTES_PER_WORK, type WorkBudget } from "./work-budget.ts";

/** One request counts up to this multiple of `workMax` keys on disk, in a single step of a few ms. */
const STORED_KEYS_FACTOR = 2;
/** Approximate number of keys that storage can count per unit of work. */
const STORED_KEYS_PER_WORK = 32;
/** A revision is read in a single step, so the attempt is abandoned if one needs more work than this. */
const REVISION_WORK_MAX = 4_000;

type Source = PastSource<HeadLists & Pick<ChangeReader, "countStored">>;

type Outcome = "done" | "paused" | "given-up";

/** An on-disk key count and the progress of its correction. */
interface Correction {
  readonly stored: StoredCount;
  /** The keys that `stored` covers. */
  readonly counted: KeyInterval;
  /** The next revision to consider. */
  next: number;
  /** The revision when the count began. Later changes have no effect on it. */
  readonly last: number;
  /** Net adjustment to the count from the revisions read so far. */
  growth: number;
  workLeft: number;
}

/**
 * Counts the keys of an interval as of a revision, without visiting each key. Storage counts the keys at its own
 * revision, and the count is corrected by the creates and deletes since the lower of the two. They are read only where
 * `GrowthSpans` cannot tell their effect. Falls back to a `PastCount` scan
 * if those changes are compacted or more expensive than the keys. Shard moves leave no changes, so this works only for
 * unsharded stores.
 */
export class RecentCount {
  readonly query: CountQuery;
  readonly #source: Source;
  #method: Correction | PastCount | undefined;

  constructor(source: Source, query: CountQuery) {
    this.query = query;
    this.#source = source;
  }

  /** Returns undefined if the work budget runs out. */
  run(budget: WorkBudget): Counted | undefined {
    this.#method ??= this.#begin(budget);
    if (this.#method instanceof PastCount) return this.#method.run(budget);
    const correction = this.#method;
    const outcome = this.#correct(correction, budget);
    if (outcome === "given-up") this.#method = new PastCount(this.#source, this.query);
    if (outcome !== "done") return undefined;
    const { keys, nextKey } = correction.stored;
    return { keys: keys + correction.growth, nextKey };
  }

  #begin(budget: WorkBudget): Correction | PastCount {
    const { revision, workMax } = this.query;
    const stored = this.#source.state.countStored?.(this.query, STORED_KEYS_FACTOR * workMax.max);
    budget.spend((stored?.keys ?? 0) / STORED_KEYS_PER_WORK);
    const [first, last] = [Math.min(revision, stored?.revision ?? 0), this.#source.events.revision];
    const unsummed = Math.min(last, this.#source.events.growth.since) - first;
    if (stored === undefined || unsummed > stored.keys) return new PastCount(this.#source, this.query);
    const counted = { start: this.query.start, end: stored.nextKey ?? this.query.end };
    return { stored, counted, next: first + 1, last, growth: 0, workLeft: stored.keys };
  }

  #correct(correction: Correction, budget: WorkBudget): Outcome {
    const { stored, counted } = correction;
    const weightAt = (revision: number): number =>
      Number(revision <= this.query.revision) - Number(revision <= stored.revision);
    while (correction.next <= correction.last) {
      if (budget.isSpent) return "paused";
      const { last, growth } = this.#source.events.growth.stretchFrom(correction.next, counted, weightAt);
      budget.spend(SEEK_COST);
      const outcome =
        growth === undefined ? this.#read(correction, Math.min(last, correction.last), budget) : "done";
      if (outcome !== "done") return outcome;
      correction.growth += growth ?? 0;
      correction.next = last + 1;
    }
    return "done";
  }

  #read(correction: Correction, last: number, budget: WorkBudget): Outcome {
    const { events } = this.#source;
    if (correction.next <= events.compacted) return "given-up";
    let revisionWork = 0;
    for (const change of events.events(correction.next)) {
      if (change.revision > last) break;
      if (change.revision > correction.next) {
        correction.next = change.revision;
        revisionWork = 0;
        if (budget.isSpent) return "paused";
      }
      const work = 1 + (change.record?.value.length ?? 0) / BYTES_PER_WORK;
      budget.spend(work);
      revisionWork += work;
      correction.workLeft -= work;
      if (revisionWork > REVISION_WORK_MAX || correction.workLeft < 0) return "given-up";
      const isWanted = (change.effectiveRevision ?? change.revision) <= this.query.revision;
      const isCounted = change.revision <= correction.stored.revision;
      if (isInInterval(change.key, correction.counted))
        correction.growth += (Number(isWanted) - Number(isCounted)) * growthBy(change);
    }
    return "done";
  }
}
