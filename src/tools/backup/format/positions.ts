import { parseCursor } from "../../../client/watches/watch-cursor.ts";
import { nextRevisionOf, type WatchPosition } from "../../../client/watches/watch-position.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { SideEntry } from "../../../core/kv/side-log.ts";
import type { Position } from "./backup-record.ts";

const ALL_KEYS = { start: EMPTY_BYTES, end: undefined };

/** Where a change or a side log entry is in its group's log. One without a key belongs to the root group. */
export interface Place {
  readonly key?: Uint8Array;
  readonly revision: number;
}

export function marksOf(position: Position): WatchPosition {
  return typeof position === "number"
    ? [{ ...ALL_KEYS, from: position }]
    : parseCursor(position, ALL_KEYS).marks;
}

export function placeOf({ change, revision }: SideEntry): Place {
  return change.kind === "expiries" ? { key: change.key, revision } : { revision };
}

export function isBefore({ key, revision }: Place, marks: WatchPosition): boolean {
  return revision < (key === undefined ? rootRevisionOf(marks) : nextRevisionOf(marks, key));
}

/** The lowest next revision of the unsharded keys. */
export function rootRevisionOf(marks: WatchPosition): number {
  return Math.min(...marks.flatMap(({ scope, from }) => (scope === undefined ? from : [])));
}
