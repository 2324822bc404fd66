import type { ChangeReader } from "../state.ts";
import type { ChangeRecord, EventReader } from "./change-record.ts";
import { WALL_MS_MAX } from "./event-layout.ts";

/** A change timestamp further ahead of a node's clock than this means that some clock is, or was, wrong. */
export const SKEW_MS_MAX = 60_000;

type Rows = Pick<ChangeReader, "eventRows">;

/** The retained changes immediately before and after a wall-clock time. Notes count as changes. */
export interface Neighbours {
  /** A change from the last revision at or before the time. */
  readonly before: ChangeRecord | undefined;
  /** The first one after the time. */
  readonly after: ChangeRecord | undefined;
}

/** The timestamp for a batch's changes: the leader's time, unless an earlier batch had a later one. Never 0. */
export function nextWallMs(lastMs: number, leaderMs: number): number {
  return Math.max(lastMs, Math.min(Math.floor(leaderMs), WALL_MS_MAX), 1);
}

/**
 * Binary-searches the history by time, relying on non-decreasing timestamps. Changes without a timestamp sort first.
 */
export function changesAround(
  rows: Rows,
  marks: Pick<EventReader, "revision" | "compacted">,
  wallMs: number,
): Neighbours {
  let before: ChangeRecord | undefined;
  let after: ChangeRecord | undefined;
  for (let low = marks.compacted + 1, high = marks.revision; low <= high;) {
    const middle = low + Math.floor((high - low) / 2);
    const change = firstChangeFrom(rows, middle);
    if (change === undefined || (change.wallMs ?? 0) > wallMs) {
      after = change;
      high = middle - 1;
    } else {
      before = change;
      low = change.revision + 1;
    }
  }
  return { before, after };
}

/** The first change or note at `revision` or later. The revision must not be compacted. */
export function firstChangeFrom(rows: Rows, revision: number): ChangeRecord | undefined {
  for (const { events } of rows.eventRows(revision))
    return events.find((event) => event.revision >= revision);
  return undefined;
}
