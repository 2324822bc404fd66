import { failure, KvdError } from "../errors.ts";
import { durationMs } from "./duration.ts";

/** The accepted forms, for help and error messages. */
export const TIME_FORMS = "10m (ago), 14:05 (local) or 2031-05-17T14:05:00Z";

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
const TEXT_LENGTH_MAX = 100;
const MONTHS = "january february march april may june july august september october november december".split(
  " ",
);

const WEEKDAY = "(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?";
const ZONE = String.raw`(?: ?(?<zone>z|utc|gmt|(?:utc|gmt)?[+-]\d\d?(?::?[0-5]\d)?)(?:(?<=\d) [a-z]{3,5})?)?`;
const clock = (colon: string): string =>
  String.raw`(?<hour>[01]?\d|2[0-3])${colon}(?<minute>[0-5]\d)(?:${colon}(?<second>[0-5]\d)(?:[.,](?<fraction>\d{1,9}))?)?${ZONE}`;

/**
 * Timestamp formats that users type or copy from logs. Natural-language date parsers guess at ambiguous input, which is
 * unacceptable for a restore.
 */
const FORMS = [
  `(?:(?<relative>today|yesterday),? (?:at )?)?${clock(":")}`,
  // ISO 8601, PostgreSQL, Go and systemd.
  String.raw`${WEEKDAY}(?<year>\d{4})[-/](?<month>\d\d)[-/](?<day>\d\d)(?:[t ]${clock(":")})?`,
  String.raw`(?<year>\d{4})(?<month>\d\d)(?<day>\d\d)t(?=(?:\d\d){2,3}(?!\d))${clock("")}`,
  // The journal, syslog, and the output of `date`.
  String.raw`${WEEKDAY}(?<month>[a-z]{3,9}) (?<day>\d\d?),? ${clock(":")}(?: (?<year>\d{4}))?`,
  String.raw`${WEEKDAY}(?<month>[a-z]{3,9}) (?<day>\d\d?),? (?<year>\d{4}),? ${clock(":")}`,
  // Mail, HTTP, `kubectl describe`, and the logs of web servers.
  String.raw`${WEEKDAY}(?<day>\d\d?)[ /](?<month>[a-z]{3,9})(?:[ /](?<year>\d{4}))?[ :]${clock(":")}`,
].map((form) => new RegExp(`^${form}$`));

type Parts = Readonly<Record<string, string | undefined>>;
/** A time zone's UTC offset at a given time, in ms. */
type Zone = (ms: number) => number;

/**
 * Parses a point in time given as an age such as `10m`, a Unix time such as `@1936792800`, or one of `FORMS`. A time
 * without a zone is local, and one without a day or a year is the last such time. Undefined for any other text. Throws
 * `bad_request` if the local time is ambiguous or does not exist on that day.
 */
export function pointInTimeOf(text: string, now: Date): Date | undefined {
  const typed = text.trim().replace(/\s+/g, " ");
  const ms = typed.length > TEXT_LENGTH_MAX ? undefined : msOf(typed, now.getTime());
  return ms !== undefined && ms >= 0 ? new Date(ms) : undefined;
}

function msOf(typed: string, nowMs: number): number | undefined {
  const ageMs = durationMs(typed.replace(/ ?ago$/i, ""));
  if (ageMs !== undefined) return nowMs - ageMs;
  if (/^@\d{1,11}(?:\.\d{1,9})?$/.test(typed)) return Math.round(Number(typed.slice(1)) * 1000);
  const parts: Parts | undefined = FORMS.map((form) => form.exec(typed.toLowerCase())).find(Boolean)?.groups;
  const zone = zoneOf(parts?.["zone"]);
  if (parts === undefined || zone === undefined) return undefined;

  const { relative, day, hour = 0, minute = 0, second = 0, fraction = "" } = parts;
  const seconds = (Number(hour) * 60 + Number(minute)) * 60 + Number(second);
  const clockMs = seconds * 1000 + Number(fraction.padEnd(3, "0").slice(0, 3));
  const todayMs = Math.floor((nowMs + zone(nowMs)) / DAY_MS) * DAY_MS;
  if (relative === undefined && day === undefined)
    return [2, 1, 0]
      .flatMap((daysAgo) => occurrences(todayMs - daysAgo * DAY_MS + clockMs, zone))
      .findLast((ms) => ms <= nowMs);
  const dayMs = dayOf(parts, todayMs);
  return dayMs === undefined ? undefined : onlyOccurrence(typed, dayMs + clockMs, zone);
}

function zoneOf(text: string | undefined): Zone | undefined {
  if (text === undefined) return (ms) => -new Date(ms).getTimezoneOffset() * MINUTE_MS;
  const [, sign, hours = 0, minutes = 0] = /([+-])(\d\d?):?(\d\d)?$/.exec(text) ?? [];
  if (Number(hours) > 23) return undefined;
  return () => (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE_MS;
}

/** The start of the given day. Like `todayMs`, it treats the zone as UTC. */
function dayOf({ relative, year, month = "", day }: Parts, todayMs: number): number | undefined {
  if (relative !== undefined) return relative === "today" ? todayMs : todayMs - DAY_MS;
  const index = (Number(month) || MONTHS.findIndex((name) => name.startsWith(month)) + 1) - 1;
  const inYear = (number: number): number => new Date(0).setUTCFullYear(number, index, Number(day));
  const thisYear = new Date(todayMs).getUTCFullYear();
  const ms = inYear(Number(year ?? (inYear(thisYear) <= todayMs ? thisYear : thisYear - 1)));
  // `Date` rolls February 30 over into March.
  return new Date(ms).getUTCMonth() === index ? ms : undefined;
}

/** The zone's offsets on the day before and on the day after. They differ when daylight saving time begins or ends. */
function offsetsAround(shownMs: number, zone: Zone): readonly number[] {
  return [...new Set([zone(shownMs - DAY_MS), zone(shownMs + DAY_MS)])];
}

/** The instants that correspond to this local time, in ascending order. */
function occurrences(shownMs: number, zone: Zone): readonly number[] {
  return offsetsAround(shownMs, zone)
    .map((offsetMs) => shownMs - offsetMs)
    .filter((ms) => ms + zone(ms) === shownMs);
}

function onlyOccurrence(typed: string, shownMs: number, zone: Zone): number {
  const [first, second] = occurrences(shownMs, zone);
  if (first !== undefined && second === undefined) return first;
  const shown = new Date(shownMs).toISOString().replace(/(?:\.000)?Z$/, "");
  const readings = offsetsAround(shownMs, zone).map(
    (ms) => `${shown}${ms < 0 ? "-" : "+"}${new Date(Math.abs(ms)).toISOString().slice(11, 16)}`,
  );
  const problem = first === undefined ? "never occurs" : "occurs twice";
  const message = `'${typed}' ${problem} in local time, because the clocks change on that day; write ${readings.join(" or ")}`;
  throw new KvdError(failure("bad_request", "not_applied", message));
}
