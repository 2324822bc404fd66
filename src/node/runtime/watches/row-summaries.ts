// One revision can delete 100,000 keys. Every watch that resumes before it has to cross it, and a watch of those keys returns
// to it for each page. Ranges are deleted in key order, so the lowest and highest key of some adjacent rows usually show that a
// watch wants none of their changes, or all of them. It then passes those rows without reading them.
//
// The summaries only save time. A missing one is computed from the history, and no position refers to one.

import type { Bound, Bounds } from "../../../core/base/bounds.ts";
import type { EventReader } from "../../../core/kv/history/change-record.ts";
import type { WorkBudget } from "../../../core/kv/history/work-budget.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { hasPrefix, SHARD_COUNT, type ShardSet, shardBit, shardOf } from "../../../core/kv/shards/shard.ts";
import type { LateWatch } from "./missed-events.ts";

/** The cost of consulting a summary, in events. */
const LOOKUP_COST = 0.25;
/** No scope contains this shard, which stands for the keys outside a sharded prefix. */
const NO_SHARD = SHARD_COUNT;

interface Summary {
  readonly count: number;
  readonly lowest: string;
  readonly highest: string;
  /** The shards of the keys, if the summary is for the watches of a sharded prefix. */
  readonly shards: ShardSet;
}

/** Summaries of the rows of large revisions, shared by a group's watches. */
export class RowSummaries {
  /** In insertion order. */
  readonly #summaries = new Map<string, Summary>();
  readonly #bounds: Bounds;

  constructor(bounds: Bounds) {
    this.#bounds = bounds;
  }

  /** Whether a summary begins at this row of a revision. Row 0 has none, because it may hold earlier revisions too. */
  startsAt(part: number): boolean {
    return part % this.#bounds.summaryRows.max === 1;
  }

  /** Moves a watch past the rows that have nothing new for it. Returns false if the budget ran out first. */
  skipRows(watch: LateWatch, reader: EventReader, budget: WorkBudget): boolean {
    const { page } = watch;
    for (; this.startsAt(page.part); page.part += this.#bounds.summaryRows.max) {
      if (budget.isSpent) return false;
      const wanted = wantedCount(this.#summaryAt(watch, reader, budget), watch);
      if (wanted === undefined || !page.skipKnown(wanted)) break;
    }
    return true;
  }

  #summaryAt(watch: LateWatch, reader: EventReader, budget: WorkBudget): Summary {
    const { page, request } = watch;
    const name = `${page.revision} ${page.part} ${request.scope ? keyText(request.scope.prefix) : ""}`;
    budget.spend(LOOKUP_COST);
    const known = this.#summaries.get(name);
    if (known !== undefined) return known;
    const summary = summarize(watch, reader, this.#bounds.summaryRows);
    budget.spend(summary.count);
    this.#summaries.set(name, summary);
    const [oldest = ""] = this.#summaries.keys();
    if (this.#bounds.summaries.isExceededBy(this.#summaries.size)) this.#summaries.delete(oldest);
    return summary;
  }
}

function summarize({ page, request: { scope } }: LateWatch, reader: EventReader, rows: Bound): Summary {
  let [count, lowest, highest, shards] = [0, "", "", 0n];
  for (const { events, within } of reader.rows(page.revision, page.part)) {
    if (within?.revision !== page.revision) break;
    for (const { key } of events) {
      const text = keyText(key);
      if (count++ === 0 || text < lowest) lowest = text;
      if (text > highest) highest = text;
      if (scope) shards |= shardBit(hasPrefix(key, scope.prefix) ? shardOf(key, scope.prefix) : NO_SHARD);
    }
    if (rows.isReachedBy(within.part + 1 - page.part)) break;
  }
  return { count, lowest, highest, shards };
}

/** How many of the changes the watch wants. Undefined if only the rows can tell, or if the revision has no more of them. */
function wantedCount(
  { count, lowest, highest, shards }: Summary,
  { interval: { start, end }, request: { scope } }: LateWatch,
): number | undefined {
  if (count === 0) return undefined;
  const wanted = scope === undefined ? shards : shards & scope.shards;
  if (highest < start || (end !== undefined && lowest >= end) || (scope && wanted === 0n)) return 0;
  return lowest >= start && (end === undefined || highest < end) && wanted === shards ? count : undefined;
}
