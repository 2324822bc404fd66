const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const SMALL = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
const SHORT = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const TIME = new Intl.DateTimeFormat("en", { timeStyle: "medium", hourCycle: "h23" });

/** `0.42 ms`, `13,300`, or a dash for an unknown value. */
export function figure(value: number | null | undefined, unit = ""): string {
  if (value === undefined || value === null) return "–";
  return `${(value < 10 ? SMALL : WHOLE).format(value)} ${unit}`.trimEnd();
}

/** `1 key`, `2 keys`. */
export function counted(count: number, noun: string): string {
  return figure(count, count === 1 ? noun : `${noun}s`);
}

/** `15K`, for an axis. */
export function shortFigure(value: number): string {
  return SHORT.format(value);
}

/** `14:03:59` in the viewer's time zone; by default now. */
export function timeOfDay(wallMs?: number): string {
  return TIME.format(wallMs);
}
