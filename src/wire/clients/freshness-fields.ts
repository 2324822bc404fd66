import { amountField, wordField, wordNumber } from "../fields.ts";
import type { Freshness } from "../reply-messages.ts";
import type { ReadLevel } from "../request-messages.ts";

export const READ_LEVELS: readonly ReadLevel[] = ["linearizable", "sequential", "stale"];
export const LINEARIZABLE_LEVEL = wordNumber(READ_LEVELS, "linearizable");
export const STALE_LEVEL = wordNumber(READ_LEVELS, "stale");

/** The fields of every answer to a read. */
export interface FreshnessBody {
  readonly level: number;
  readonly aged: boolean;
  readonly ageMs: number;
}

export function freshnessBody(freshness: Freshness | undefined): FreshnessBody {
  const level = freshness === undefined ? 0 : wordNumber(READ_LEVELS, freshness.level);
  const ageMs = freshness?.ageMs;
  return { level, aged: ageMs !== undefined, ageMs: ageMs ?? 0 };
}

export function freshnessField(body: FreshnessBody): Freshness | undefined {
  if (body.level === 0) return undefined;
  const level = wordField(READ_LEVELS, body.level, "level");
  return body.aged ? { level, ageMs: amountField(body.ageMs, "age") } : { level };
}
