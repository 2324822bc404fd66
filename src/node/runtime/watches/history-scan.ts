import type { ChangeRecord, ChangeRow, EventReader } from "../../../core/kv/history/change-record.ts";
import { WorkBudget } from "../../../core/kv/history/work-budget.ts";
import { isInInterval, type KeyRecord } from "../../../core/kv/key-record.ts";
import { isInScope } from "../../../core/kv/shards/shard.ts";
import type { WatchRequest } from "../../../core/wire/request-messages.ts";
import type { GroupBase } from "../replica/context.ts";
import { type LateWatch, missedChanges } from "./missed-events.ts";
import type { RowSummaries } from "./row-summaries.ts";

/** The cost of fetching the value before a change, in events. */
const PREVIOUS_COST = 4;

type ScanEnd = "all-seen" | "full" | "paused";

/** Offers a watch the changes that it has missed, until its page is full or the budget is spent. */
export function scanHistory(
  watch: LateWatch,
  { state: { events, machine }, bounds }: Pick<GroupBase, "bounds" | "state">,
  summaries: RowSummaries,
  budget: WorkBudget,
): ScanEnd {
  const { page } = watch;
  const lookups = new WorkBudget(bounds.keyLookupWork);
  const changes = missedChanges(watch, events, machine.ownedShards, lookups);
  if (changes === undefined) watch.key = undefined;
  watch.isTouched = false;
  let end: ScanEnd = "paused";
  do {
    if (!summaries.skipRows(watch, events, budget)) break;
    const rows = changes === undefined ? events.rows(page.revision, page.part) : [{ events: changes }];
    end = offerRows(watch, rows, { reader: events, summaries }, budget);
  } while (end === "paused" && !budget.isSpent);
  budget.spend(lookups.spent);
  if (end === "all-seen") page.passed(Math.min(events.revision, watch.until - 1));
  return end;
}

/** Pauses only where it can resume: between revisions, or between the rows of one. */
function offerRows(
  { page, request, until }: LateWatch,
  rows: Iterable<ChangeRow>,
  { reader, summaries }: { readonly reader: EventReader; readonly summaries: RowSummaries },
  budget: WorkBudget,
): ScanEnd {
  const previousOf = (event: ChangeRecord): KeyRecord | undefined => {
    budget.spend(PREVIOUS_COST);
    return previousRecord(reader, event);
  };
  const { count } = page;
  for (const { events, within } of rows) {
    if (within !== undefined) page.passed(within.revision - 1);
    if (within !== undefined && within.part > page.part) {
      page.part = within.part;
      // A watch that has just found changes probably wants the next rows too.
      if (budget.isSpent || (summaries.startsAt(within.part) && page.count === count)) return "paused";
    }
    for (const event of events) {
      if (event.revision >= until) return "all-seen";
      const startsRevision = event.revision > page.revision;
      page.passed(event.revision - 1);
      if (startsRevision && budget.isSpent) return "paused";
      budget.spend(1);
      if (!isInInterval(event.key, request) || !isWanted(request, event)) continue;
      if (!page.offer(event, request.previous ? previousOf : undefined)) return "full";
    }
  }
  return "all-seen";
}

/** Whether a change in the watch's interval belongs to one of its shards. */
export function isWanted({ scope }: WatchRequest, { key }: ChangeRecord): boolean {
  return scope === undefined || isInScope(key, scope);
}

/** The record that a change replaced, unless this node lacks it. */
export function previousRecord(reader: EventReader, change: ChangeRecord): KeyRecord | undefined {
  const record = reader.replacedBy(change);
  return record === "forgotten" ? undefined : record;
}
