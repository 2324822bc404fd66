import type { Bookmark } from "./bookmark.ts";
import type { Mark } from "./execution.ts";
import { neighbour } from "./sorted.ts";
import type { Timeline } from "./timeline.ts";

const PAGE_ROWS = 15;

/** The marks that the user can jump to. The first letter jumps forward, or backward if uppercase. */
export const JUMPS = ["election", "loss", "fault", "violation"] as const satisfies readonly Mark[];

export interface Position extends Bookmark {
  readonly timeline: Timeline;
  /** The visible events, in ascending order. */
  readonly rows: readonly number[];
}

const ROWS_BY_KEY = new Map([
  ["ArrowDown", 1],
  ["j", 1],
  ["ArrowUp", -1],
  ["k", -1],
  ["PageDown", PAGE_ROWS],
  ["PageUp", -PAGE_ROWS],
  ["End", Number.POSITIVE_INFINITY],
  ["Home", Number.NEGATIVE_INFINITY],
]);

/** Returns the bookmark change for a key press, if any. Each button maps to a key. */
export function moveOf(key: string, position: Position): Partial<Bookmark> | undefined {
  const { cursor, why, filter } = position;
  if (key === "w") return { why: cursor };
  if (key === "Escape") return why === undefined ? undefined : { why: undefined };
  if (key === "h") return { filter: { ...filter, showsRoutine: !filter.showsRoutine } };
  const target = targetOf(key, position);
  return target === undefined ? undefined : { cursor: target };
}

function targetOf(key: string, { timeline, rows, cursor }: Position): number | undefined {
  if (key === "ArrowLeft") return timeline.moment(cursor).causes[0]?.moment;
  if (key === "ArrowRight") return timeline.arrivalsOf(cursor)[0];
  const distance = ROWS_BY_KEY.get(key);
  if (distance !== undefined) return neighbour(rows, cursor, distance);
  const mark = JUMPS.find((jump) => jump[0] === key.toLowerCase());
  return mark && neighbour(timeline.marked(mark), cursor, mark[0] === key ? 1 : -1);
}
