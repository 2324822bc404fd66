import { MOMENT_FORMS, momentOf } from "../../core/base/text/point-in-time.ts";
import { refusal } from "./problem.ts";

/** One revision, or one for each group of a sharded prefix. */
const REVISIONS = /^(\d+|\d+=\d+(,\d+=\d+)*)$/;

/** Parses a time or revisions. Times are resolved in the browser, so that `14:05` uses the user's time zone. */
export function pastPoint(typed: string, now: Date): Date | string {
  const point = REVISIONS.test(typed.trim()) ? typed.trim() : momentOf(typed, now);
  if (point !== undefined) return point;
  throw refusal(`'${typed}' is neither a time nor a revision; write ${MOMENT_FORMS}`);
}

export function pastMoment(typed: string, now: Date): Date {
  const moment = momentOf(typed, now);
  if (moment !== undefined) return moment;
  throw refusal(`'${typed}' is not a time; write ${MOMENT_FORMS}`);
}
