import type { EventReader } from "../../kv/event.ts";
import { keyText } from "../../kv/key-text.ts";
import type { TextInterval } from "./interval-index.ts";
import { IntervalIndex } from "./interval-index.ts";
import type { WatchPage } from "./watch-page.ts";

/** One pass serves up to this many watches, and looks at about this many events. */
const WATCHES_MAX = 1024;
const EVENTS_MAX = 600;

/** A watch that has not seen all events yet. */
export interface LateWatch {
  readonly interval: TextInterval;
  readonly page: WatchPage;
  /** The revision at which some of its shards have left this group; else infinity. */
  readonly until: number;
}

/**
 * Moves the first watch, and those that stand near it, up to the first event in their intervals. Each watch that asks
 * again has missed the events of a round trip, and one pass for all saves each of them from reading those.
 * Returns the cost, in events.
 */
export function skipUntouched(watches: Iterable<LateWatch>, reader: EventReader): number {
  const untouched = nearFirst(watches, reader.compacted);
  if (untouched.size < 2) return 0;
  const index = new IntervalIndex<LateWatch>();
  for (const watch of untouched) index.add(watch.interval, watch);
  const stopAt = (revision: number, watch: LateWatch): void =>
    watch.page.passed(Math.min(revision, watch.until) - 1);
  const touched: LateWatch[] = [];
  let end = reader.revision + 1;
  let cost = 0;
  for (const { key, revision } of reader.events(
    Math.min(...Array.from(untouched, ({ page }) => page.revision)),
  )) {
    if (++cost > EVENTS_MAX || untouched.size === 0) {
      end = revision;
      break;
    }
    index.visit(keyText(key), (watch) => {
      if (revision >= watch.page.revision) touched.push(watch);
      else cost++;
    });
    for (let watch = touched.pop(); watch !== undefined; watch = touched.pop()) {
      stopAt(revision, watch);
      index.remove(watch.interval, watch);
      untouched.delete(watch);
    }
  }
  for (const watch of untouched) stopAt(end, watch);
  return Math.min(cost, EVENTS_MAX);
}

function nearFirst(watches: Iterable<LateWatch>, compacted: number): Set<LateWatch> {
  const near = new Set<LateWatch>();
  let first: number | undefined;
  let count = 0;
  for (const watch of watches) {
    if (++count > WATCHES_MAX) break;
    const { revision } = watch.page;
    first ??= revision;
    if (revision > compacted && Math.abs(revision - first) < EVENTS_MAX / 2) near.add(watch);
  }
  return near;
}
