import type { Bounds } from "../../../core/base/bounds.ts";
import type { ChangeRecord, EventReader } from "../../../core/kv/history/change-record.ts";
import type { WorkBudget } from "../../../core/kv/history/work-budget.ts";
import { IntervalIndex, type TextInterval } from "../../../core/kv/interval-index.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import type { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import type { WatchRequest } from "../../../core/wire/request-messages.ts";
import type { WatchPage } from "./watch-page.ts";

// A watch misses a round trip of events per poll. Thousands of watches scanning separately would never catch up.

/** Looking up a key in a revision of this many rows costs more than scanning it with the help of its summaries. */
const LOOKUP_ROWS_MAX = 100;

/** A watch that has not caught up yet. */
export interface LateWatch {
  readonly request: WatchRequest;
  readonly interval: TextInterval;
  readonly page: WatchPage;
  /** The key of a single-key watch. Cleared if the key's history cannot supply the missed changes. */
  key: Uint8Array | undefined;
  /** The revision at which any of its shards left this group, or infinity. */
  readonly until: number;
  /** Set while no pass can advance the watch: it is at an event in its interval, at `until`, or at a revision too large for a pass. */
  isTouched: boolean;
}

/**
 * Advances the first watch, and those near it, to the first event in their intervals. One pass serves them all. Those that it
 * leaves behind have been served, and go to the end of the set. Returns the cost, in events.
 */
export function skipUntouched(watches: Set<LateWatch>, reader: EventReader, bounds: Bounds): number {
  const untouched = nearFirst(watches, reader.compacted, bounds);
  if (untouched.size < 2) return 0;
  const index = new IntervalIndex<LateWatch>();
  for (const watch of untouched) index.add(watch.interval, watch);
  const stopAt = (revision: number, watch: LateWatch): void =>
    watch.page.passed(Math.min(revision, watch.until) - 1);
  const touched: LateWatch[] = [];
  let end = reader.revision + 1;
  let cost = 0;
  const first = Math.min(...Array.from(untouched, ({ page }) => page.revision));
  for (const { key, revision } of reader.events(first)) {
    if (bounds.sharedScanEvents.isExceededBy(++cost) || untouched.size === 0) {
      end = revision;
      break;
    }
    index.visit(keyText(key), (watch) => {
      if (revision >= watch.page.revision) touched.push(watch);
      else cost++;
    });
    for (let watch = touched.pop(); watch !== undefined; watch = touched.pop()) {
      stopAt(revision, watch);
      watch.isTouched = true;
      index.remove(watch.interval, watch);
      untouched.delete(watch);
    }
  }
  for (const watch of untouched) {
    stopAt(end, watch);
    if (watch.page.revision === first && first <= reader.revision) watch.isTouched = true;
    else if (end <= reader.revision && watches.delete(watch)) watches.add(watch);
  }
  return Math.min(cost, bounds.sharedScanEvents.max);
}

function nearFirst(watches: Iterable<LateWatch>, compacted: number, bounds: Bounds): Set<LateWatch> {
  const near = new Set<LateWatch>();
  let first: number | undefined;
  let count = 0;
  for (const watch of watches) {
    if (bounds.sharedScanWatches.isExceededBy(++count)) break;
    if (watch.key !== undefined || watch.isTouched) continue;
    const { revision } = watch.page;
    first ??= revision;
    if (revision > compacted && Math.abs(revision - first) < bounds.sharedScanEvents.max / 2) near.add(watch);
  }
  return near;
}

/** Reads a single-key watch's missed changes from the key's history. Undefined if they are unavailable. */
export function missedChanges(
  { key, page }: LateWatch,
  reader: EventReader,
  { transfers }: OwnedShards,
  budget: WorkBudget,
): readonly ChangeRecord[] | undefined {
  // A key's history is interrupted where its shard moved.
  if (key === undefined || transfers.some(({ revision }) => revision >= page.revision)) return undefined;
  const changes: ChangeRecord[] = [];
  for (let revision = reader.newest(key); revision >= page.revision;) {
    if (budget.isSpent) return undefined;
    const [row] = reader.rows(revision, LOOKUP_ROWS_MAX);
    if (row?.within?.revision === revision) return undefined;
    const change = reader.at(key, revision, budget);
    // A watch reports a change where it is stored.
    if (change.revision !== revision) return undefined;
    changes.push(change);
    revision = change.previousRevision;
  }
  return changes.reverse();
}
