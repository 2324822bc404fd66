import { compareBytes, prefixEnd } from "../../base/bytes.ts";
import { CLUSTER_0_13 } from "../../base/cluster-version.ts";
import { ROOT_GROUP } from "../../base/ids.ts";
import { AUDIT_PAGE_MAX, TXN_BYTES_MAX } from "../../base/limits.ts";
import { BOOLEAN, BYTES, encodeShape, listOf, optional, struct, TEXT, WHOLE } from "../../base/shape.ts";
import type { KeyInterval } from "../key-record.ts";
import type { ClockUncertainty, TimeSpan } from "./clock-uncertainty.ts";
import { AUDIT_ENTRY, AUDIT_KIND, type AuditEntry, type AuditKind, noteAt } from "./entry.ts";
import type { AuditTrail } from "./trail.ts";

/** An audit trail filter. Undefined fields match all entries. */
export interface AuditQuestion {
  /** Inclusive bounds, in Unix milliseconds. An entry whose time is uncertain matches if it may lie between them. */
  readonly sinceMs: number | undefined;
  readonly untilMs: number | undefined;
  readonly who: string | undefined;
  readonly what: AuditKind | undefined;
  /** Matches only range deletes that overlap this prefix. */
  readonly prefix: Uint8Array | undefined;
  /** Only entries with a lower id. */
  readonly before: number | undefined;
  readonly limit: number;
}

export interface AuditAnswer {
  /** Newest first. */
  readonly entries: readonly AuditEntry[];
  /** Whether older entries match too. */
  readonly more: boolean;
  /** The maximum number of entries retained, and the number dropped so far. */
  readonly limit: number;
  readonly dropped: number;
}

export const AUDIT_QUESTION = struct<AuditQuestion>({
  sinceMs: optional(WHOLE),
  untilMs: optional(WHOLE),
  who: optional(TEXT),
  what: optional(AUDIT_KIND),
  prefix: optional(BYTES),
  before: optional(WHOLE),
  limit: WHOLE,
});

export const AUDIT_ANSWER = struct<AuditAnswer>({
  entries: listOf(AUDIT_ENTRY),
  more: BOOLEAN,
  limit: WHOLE,
  dropped: WHOLE,
});

/** The newest entries that match the query. */
export function auditPage(
  trail: Pick<AuditTrail, "newestFirst" | "limit" | "dropped" | "uncertainties">,
  question: AuditQuestion,
  withFacts = true,
): AuditAnswer {
  const { sinceMs = 0, untilMs = Infinity, before = Infinity, who, what, prefix } = question;
  const keys = prefix && { start: prefix, end: prefixEnd(prefix) };
  const uncertainties = trail.uncertainties.flatMap((uncertainty) => {
    const span = spanOf(uncertainty);
    return span !== undefined && span.fromMs < untilMs && span.untilMs >= sinceMs
      ? { ...uncertainty, ...span }
      : [];
  });
  const mayBeWithin = (id: number, wallMs: number): boolean =>
    uncertainties.some(
      (one) => (id >= one.firstId && id <= one.lastId) || (wallMs > one.fromMs && wallMs <= one.untilMs),
    );
  const found = trail
    .newestFirst()
    .filter(({ id }) => id < before)
    .filter(({ id, wallMs }) => (wallMs >= sinceMs && wallMs <= untilMs) || mayBeWithin(id, wallMs))
    .filter((entry) => entry.who === (who ?? entry.who) && entry.what === (what ?? entry.what))
    .filter(({ deleted }) => keys === undefined || (deleted !== undefined && overlap(deleted, keys)));
  const first = found.slice(0, Math.min(question.limit, AUDIT_PAGE_MAX));
  const entries = fitting(withFacts ? first : first.map((entry) => noteAt(CLUSTER_0_13, entry)));
  return { entries, more: found.length > entries.length, limit: trail.limit, dropped: trail.dropped };
}

/** The first entries that fit in one message. One that lists a principal's rights can take several KB. */
function fitting(entries: readonly AuditEntry[]): readonly AuditEntry[] {
  let bytes = 0;
  return entries.filter((entry) => {
    bytes += encodeShape(AUDIT_ENTRY, entry).length;
    return bytes <= TXN_BYTES_MAX;
  });
}

/** Another group may be removed before its clock stall ends. */
function spanOf(uncertainty: ClockUncertainty): TimeSpan | undefined {
  if (uncertainty.kind !== "stands") return uncertainty;
  return uncertainty.group === ROOT_GROUP ? { fromMs: uncertainty.clockMs, untilMs: Infinity } : undefined;
}

function overlap(left: KeyInterval, right: KeyInterval): boolean {
  const isBelow = (key: Uint8Array, end: Uint8Array | undefined): boolean =>
    end === undefined || compareBytes(key, end) < 0;
  return isBelow(left.start, right.end) && isBelow(right.start, left.end);
}
