const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

const UNITS: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^(?:ms|msecs?|millis|milliseconds?)$/, 1],
  [/^(?:s|secs?|seconds?)$/, SECOND_MS],
  [/^(?:m|mins?|minutes?)$/, MINUTE_MS],
  [/^(?:h|hrs?|hours?)$/, HOUR_MS],
  [/^(?:d|days?)$/, DAY_MS],
  [/^(?:w|weeks?)$/, 7 * DAY_MS],
];
const PART = /\s*(\d+(?:\.\d+)?|\.\d+)\s*([a-z]+)/giy;

/** The accepted forms, for error messages. */
export const DURATION_FORMS = "250ms, 5s or 2m (also 1m30s, 12h, 7d)";

/**
 * Parses a duration such as `250ms`, `5 sec`, `1.5m`, `1m30s` or `7d` into integer milliseconds. Returns undefined for
 * invalid input, including a number without a unit.
 */
export function durationMs(text: string): number | undefined {
  const typed = text.trim();
  let ms = 0;
  let end = 0;
  for (const [part, amount, unit = ""] of typed.matchAll(PART)) {
    const unitMs = unitMsOf(unit);
    if (unitMs === undefined) return undefined;
    ms += Number(amount) * unitMs;
    end += part.length;
  }
  return end === 0 || end < typed.length ? undefined : Math.round(ms);
}

/** A capital M is ambiguous: it means month in systemd and million elsewhere. */
function unitMsOf(unit: string): number | undefined {
  return unit === "M" ? undefined : UNITS.find(([names]) => names.test(unit.toLowerCase()))?.[1];
}
