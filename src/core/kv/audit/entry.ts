import { BOOLEAN, BYTES, listOf, oneOf, optional, struct, TEXT, WHOLE } from "../../base/shape.ts";
import type { KeyInterval } from "../key-record.ts";

/** A kind is stored as its index: append only. `key` covers principals and node keys. */
export const AUDIT_KINDS = [
  "delete-range",
  "compact",
  "snapshot",
  "member",
  "key",
  "setting",
  "shard",
] as const;
export type AuditKind = (typeof AUDIT_KINDS)[number];

/** The keys removed by all steps of a range delete. */
export interface Deletion extends KeyInterval {
  readonly count: number;
  /** The revision of its first step. It is 0 under a sharded prefix, where each group has its own revisions. */
  readonly revision: number;
  /** Whether another step may follow. */
  readonly isOpen: boolean;
}

/** An auditable action. */
export interface Act {
  readonly what: AuditKind;
  /** A human-readable description without secrets. Empty for a range delete. */
  readonly detail: string;
  readonly deleted?: Deletion | undefined;
}

/** An action with its principal, source address and time. */
export interface AuditNote extends Act {
  /** The principal's id. Empty in an unencrypted cluster, and for a sender with a node's own key. */
  readonly who: string;
  /** The sender's IP address. */
  readonly source: string;
  /** Unix milliseconds. 0 means the time at which the root group records the note. */
  readonly wallMs: number;
}

export interface AuditEntry extends AuditNote {
  /** Sequence number, starting at 1. */
  readonly id: number;
  /** How many older entries of this principal and kind were dropped. Set only on the oldest remaining entry. */
  readonly droppedBefore: number;
}

export const AUDIT_KIND = oneOf(AUDIT_KINDS);

const NOTE_FIELDS = {
  what: AUDIT_KIND,
  who: TEXT,
  source: TEXT,
  wallMs: WHOLE,
  detail: TEXT,
  deleted: optional(
    struct<Deletion>({ start: BYTES, end: optional(BYTES), count: WHOLE, revision: WHOLE, isOpen: BOOLEAN }),
  ),
};

export const AUDIT_NOTES = listOf(struct<AuditNote>(NOTE_FIELDS));
export const AUDIT_ENTRY = struct<AuditEntry>({ id: WHOLE, droppedBefore: WHOLE, ...NOTE_FIELDS });

/** The audit action for one step of a range delete, unless the step found no keys. */
export function deletionActs({ start, end }: KeyInterval, step: Omit<Deletion, keyof KeyInterval>): Act[] {
  return step.count === 0 ? [] : [{ what: "delete-range", detail: "", deleted: { start, end, ...step } }];
}
