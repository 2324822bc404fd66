import type { FindingReport } from "./reports.ts";

const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const SMALL = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
const SHORT = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const TIME = new Intl.DateTimeFormat("en", { timeStyle: "medium", hourCycle: "h23" });
/** The Canadian English locale formats dates as ISO 8601. */
const DAY = new Intl.DateTimeFormat("en-CA", { dateStyle: "short" });
const SIZE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

/** `0.42 ms`, `13,300`, or a dash for an unknown value. */
export function formatNumber(value: number | null | undefined, unit = ""): string {
  if (value === undefined || value === null) return "–";
  return `${(value < 10 ? SMALL : WHOLE).format(value)} ${unit}`.trimEnd();
}

/** `1 key`, `2 keys`. */
export function counted(count: number, noun: string): string {
  return formatNumber(count, count === 1 ? noun : `${noun}s`);
}

/** `15K`, for an axis. */
export function shortNumber(value: number): string {
  return SHORT.format(value);
}

/** `14:03:59` in the viewer's time zone; by default now. */
export function timeOfDay(wallMs?: number): string {
  return TIME.format(wallMs);
}

/** `14:03:59` for a time today, otherwise `2031-05-17 14:03:59`; in the viewer's time zone. */
export function timeText(wallMs: number): string {
  const day = DAY.format(wallMs);
  return day === DAY.format() ? timeOfDay(wallMs) : `${day} ${timeOfDay(wallMs)}`;
}

/** `2031-05-17T14:03:59.120+02:00`: the viewer's time, in a form that is unambiguous in any time zone. */
export function exactTime(wallMs: number): string {
  const offsetMs = -new Date(wallMs).getTimezoneOffset() * 60_000;
  const offset = (offsetMs < 0 ? "-" : "+") + new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
  return new Date(wallMs + offsetMs).toISOString().replace("Z", offset);
}

/** Converts the UTC timestamps in a node's message to the viewer's time zone. */
export function withLocalTimes(message: string): string {
  return message.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) =>
    Number.isNaN(Date.parse(time)) ? time : timeText(Date.parse(time)),
  );
}

/** `1 critical, 2 warnings`, in the words of `kvadm doctor`. Advice does not count. */
export function findingsText(findings: readonly Pick<FindingReport, "severity">[]): string {
  const count = (wanted: string): number => findings.filter(({ severity }) => severity === wanted).length;
  const [critical, warnings] = [count("critical"), count("warning")];
  return [critical && `${critical} critical`, warnings && counted(warnings, "warning")]
    .filter(Boolean)
    .join(", ");
}

/** `512 B`, `1.5 KiB`, `64 MiB`. */
export function size(bytes: number): string {
  const power = Math.min(SIZE_UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return formatNumber(bytes / 1024 ** power, SIZE_UNITS[power]);
}

/** `45 s`, `12 min`, `3 h`, or a dash for an unknown time. */
export function span(ms: number | undefined): string {
  if (ms === undefined) return formatNumber(ms);
  if (ms < 120_000) return formatNumber(ms / 1_000, "s");
  return ms < 7_200_000 ? formatNumber(ms / 60_000, "min") : formatNumber(ms / 3_600_000, "h");
}
