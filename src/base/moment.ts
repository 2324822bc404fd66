import { durationMs } from "./duration.ts";

/** The accepted forms, for help and error messages. */
export const MOMENT_FORMS = "10m (ago), 14:05 (local) or 2031-05-17T14:05:00Z";

const HOUR_MS = 3_600_000;
const CLOCK = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,9}))?)?$/;
const ISO = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?) ?(Z|[+-]\d\d:?\d\d)?)?$/i;

/**
 * The moment that a person means by an age such as `10m` or `10m ago`, by a time of day such as `14:05:30`, or by a date
 * and time of ISO 8601. A time without a zone is local. Undefined for any other text.
 */
export function momentOf(text: string, now: Date): Date | undefined {
  const typed = text.trim();
  const ageMs = durationMs(typed.replace(/\s*ago$/i, ""));
  const ms = ageMs === undefined ? (lastTimeOfDay(typed, now) ?? isoTime(typed)) : now.getTime() - ageMs;
  return ms !== undefined && ms >= 0 ? new Date(ms) : undefined;
}

/** When summer time begins or ends, a day lacks an hour or has it twice. */
function lastTimeOfDay(text: string, now: Date): number | undefined {
  const match = CLOCK.exec(text);
  if (match === null) return undefined;
  const [, hour, minute, second = "0", fraction = "0"] = match;
  const clock = [hour, minute, second, fraction.padEnd(3, "0").slice(0, 3)].map(Number);
  const [year, month, day] = [now.getFullYear(), now.getMonth(), now.getDate()];
  return [0, 1, 2]
    .map((daysAgo) => new Date(year, month, day - daysAgo, ...clock).getTime())
    .flatMap((ms) => [ms + HOUR_MS, ms])
    .find((ms) => ms <= now.getTime() && new Date(ms).getHours() === clock[0]);
}

function isoTime(text: string): number | undefined {
  const [, date, time = "00:00", zone = ""] = ISO.exec(text) ?? [];
  // `Date.parse` would turn 30 February into a day of March.
  if (date === undefined || new Date(date).getUTCDate() !== Number(date.slice(-2))) return undefined;
  return Date.parse(`${date}T${time}${zone.toUpperCase()}`);
}
