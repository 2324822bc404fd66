import { pointInTimeOf, TIME_FORMS } from "../../core/base/text/point-in-time.ts";
import { refusal } from "./problem.ts";

/** One revision, or one for each group of a sharded prefix. */
const REVISIONS = /^(\d+|\d+=\d+(,\d+=\d+)*)$/;

/** Parses a time or revisions. Times are resolved in the browser, so that `14:05` uses the user's time zone. */
export function pastPoint(typed: string, now: Date): Date | string {
  const point = REVISIONS.test(typed.trim()) ? typed.trim() : pointInTimeOf(typed, now);
  if (point !== undefined) return point;
  throw refusal(`'${typed}' is neither a time nor a revision; write ${TIME_FORMS}`);
}

export function pastTime(typed: string, now: Date): Date {
  const pointInTime = pointInTimeOf(typed, now);
  if (pointInTime !== undefined) return pointInTime;
  throw refusal(`'${typed}' is not a time; write ${TIME_FORMS}`);
}
