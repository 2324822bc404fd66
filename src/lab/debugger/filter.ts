import type { Execution, Moment } from "./execution.ts";
import { countBefore } from "./sorted.ts";

/** The filter as the user typed it. An empty field matches every event. */
export interface Filter {
  readonly node: string;
  /** `7` or `7..9`. */
  readonly slot: string;
  /** A substring of a key. */
  readonly key: string;
  /** An event kind or mark. */
  readonly kind: string;
  readonly showsRoutine: boolean;
}

export const NO_FILTER: Filter = { node: "", slot: "", key: "", kind: "", showsRoutine: false };

/** The first and the last slot of `7`, `#7` or `7..9`; undefined for any other text. */
export function slotRange(text: string): readonly [first: number, last: number] | undefined {
  const match = /^\s*#?(\d+)(?:\.\.(\d+))?\s*$/.exec(text);
  return match === null ? undefined : [Number(match[1]), Number(match[2] ?? match[1])];
}

/** Returns the matching events in order. Filtering by kind also matches routine events. */
export function filtered({ moments, lanes }: Execution, filter: Filter): readonly number[] {
  const { node, slot, key, kind, showsRoutine } = filter;
  const [first, last] = slotRange(slot) ?? [1, 0];
  const isOfKind = (moment: Moment): boolean =>
    moment.kind === kind || moment.marks.some((mark) => mark === kind);
  const passes = (moment: Moment): boolean =>
    (kind === "" ? showsRoutine || !moment.isRoutine : isOfKind(moment)) &&
    (node === "" || lanes[moment.lane]?.name === node) &&
    (slot === "" || moment.slots.some((one) => one >= first && one <= last)) &&
    (key === "" || moment.keys.some((one) => one.includes(key)));
  const indexes: number[] = [];
  moments.forEach((moment, index) => {
    if (passes(moment)) indexes.push(index);
  });
  return indexes;
}

/** Adds events that must be visible regardless of the filter. Returns `rows` itself if none is missing. */
export function including(rows: readonly number[], wanted: readonly number[]): readonly number[] {
  const missing = [...new Set(wanted)].filter((index) => rows[rowOf(rows, index)] !== index);
  if (missing.length === 0) return rows;
  const all = [...rows];
  for (const index of missing) all.splice(rowOf(all, index), 0, index);
  return all;
}

/** Returns an event's row, or the next row if the event is hidden. */
export function rowOf(rows: readonly number[], index: number): number {
  return countBefore(rows, (row) => row < index);
}
