import { unreachable } from "../../base/assert.ts";
import type { KeyInterval } from "../../kv/key-record.ts";
import { amountField, countField, slotField, wordField, wordNumber } from "../fields.ts";
import type { Freshness, Reply, ReplyBody } from "../reply-messages.ts";
import type { Consistency, ReadLevel } from "../request-messages.ts";
import { type HeadRead, withHead } from "./common-fields.ts";

// Fields common to all reads: the requested consistency and the resulting freshness.

const READ_LEVELS: readonly ReadLevel[] = ["linearizable", "sequential", "stale"];

export interface ConsistencyBody {
  readonly level: number;
  readonly token: number;
  readonly minRevision: number;
  readonly staleBounded: boolean;
  readonly maxStalenessMs: number;
}

/** Fields common to all reads. */
export function consistencyBody(consistency: Consistency): ConsistencyBody {
  const maxStalenessMs = consistency.level === "stale" ? consistency.maxStalenessMs : undefined;
  return {
    level: wordNumber(READ_LEVELS, consistency.level),
    token: consistency.level === "sequential" ? consistency.token : 0,
    minRevision: consistency.minRevision ?? 0,
    staleBounded: maxStalenessMs !== undefined,
    maxStalenessMs: maxStalenessMs ?? 0,
  };
}

export function consistencyField(body: ConsistencyBody): Consistency {
  const level = levelField(body);
  const minRevision = countField(body.minRevision, "least revision");
  return minRevision === 0 ? level : { ...level, minRevision };
}

function levelField(body: ConsistencyBody): Consistency {
  const { token, staleBounded, maxStalenessMs } = body;
  const level = wordField(READ_LEVELS, body.level, "consistency");
  switch (level) {
    case "linearizable":
      return { level };
    case "sequential":
      return { level, token: slotField(token, "token") };
    case "stale":
      return staleBounded ? { level, maxStalenessMs: amountField(maxStalenessMs, "staleness") } : { level };
    default:
      return unreachable(level);
  }
}

export function intervalBody({ start, end }: KeyInterval): {
  readonly start: Uint8Array;
  readonly bounded: boolean;
  readonly end?: Uint8Array;
} {
  return end === undefined ? { start, bounded: false } : { start, bounded: true, end };
}

/** Fields common to all read responses. */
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

function freshnessField(body: FreshnessBody): Freshness | undefined {
  if (body.level === 0) return undefined;
  const level = wordField(READ_LEVELS, body.level, "level");
  return body.aged ? { level, ageMs: amountField(body.ageMs, "age") } : { level };
}

/** Whether a decoded reply is a read response. */
export function hasFreshness(body: object): body is FreshnessBody {
  return "level" in body;
}

/** Like `withHead`, for a read response. */
export function withFreshness(head: HeadRead & FreshnessBody, body: ReplyBody): Reply {
  const reply = withHead(head, body);
  const freshness = freshnessField(head);
  if (freshness === undefined) return reply;
  const { id, applied, revision, leader, servedBy } = reply;
  return { id, body, applied, revision, leader, servedBy, freshness };
}
