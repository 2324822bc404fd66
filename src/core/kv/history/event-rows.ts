import { EVENT_ROW_BYTES_MAX } from "../../base/limits.ts";
import { firstAtLeast } from "../../base/lists.ts";
import type { EventRow } from "../state.ts";
import type { ChangeRecord } from "./change-record.ts";
import { changeBytes } from "./event-layout.ts";

/** Splits a slot's changes into rows of at most EVENT_ROW_BYTES_MAX. A larger change gets its own row. */
export function cutEvents(events: readonly ChangeRecord[]): EventRow[] {
  const rows: EventRow[] = [];
  let from = 0;
  let bytes = 0;
  for (let index = 0; index < events.length; index++) {
    const eventBytes = changeBytes(events[index] as ChangeRecord);
    if (index > from && bytes + eventBytes > EVENT_ROW_BYTES_MAX) {
      rows.push(rowOf(events.slice(from, index), rows.length));
      from = index;
      bytes = 0;
    }
    bytes += eventBytes;
  }
  if (from < events.length) rows.push(rowOf(from === 0 ? events : events.slice(from), rows.length));
  return rows;
}

function rowOf(events: readonly ChangeRecord[], part: number): EventRow {
  const last = events[events.length - 1] as ChangeRecord;
  return { table: "events", revision: last.revision, part, events };
}

/** Index of the first row at or after revision `from`, or `rows.length` if there is none. */
export function firstEventRow(rows: readonly EventRow[], from: number): number {
  return firstAtLeast(rows, from, (row) => row.revision);
}
