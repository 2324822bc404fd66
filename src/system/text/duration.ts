import { usageError } from "../../core/base/program-error.ts";
import { DURATION_FORMS, durationMs } from "../../core/base/text/duration.ts";

const DAY_MS = 24 * 3_600_000;

/** The allowed range; by default 1 ms to one day. */
export interface DurationLimits {
  readonly msMin?: number;
  /** Must be a multiple of one hour. */
  readonly msMax?: number;
}

/** Parses `250ms`, `5s`, `1m30s` or `7d` to ms. Throws a usage error naming `where` if invalid or out of range. */
export function parseDuration(text: string, where: string, limits: DurationLimits = {}): number {
  const { msMin = 1, msMax = DAY_MS } = limits;
  const ms = durationMs(text) ?? 0;
  if (ms >= msMin && ms <= msMax) return ms;
  const most = `${msMax / 3_600_000}h`;
  throw usageError(
    `${where}: '${text}' is not a duration between ${msMin}ms and ${most}; write it as ${DURATION_FORMS}`,
  );
}

/** Formats a duration in its largest units: `250ms`, `29.5s`, `2m5s`, `26h3m`. */
export function showDuration(ms: number): string {
  if (ms < 1_000) return `${ms}ms`;
  if (ms < 60_000) return `${Math.floor(ms / 100) / 10}s`;
  const seconds = Math.floor(ms / 1_000);
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes}m${seconds % 60 === 0 ? "" : `${seconds % 60}s`}`;
  return `${Math.floor(minutes / 60)}h${minutes % 60 === 0 ? "" : `${minutes % 60}m`}`;
}
