import { type ClusterVersion, hasRule } from "../../base/cluster-version.ts";
import { LayoutError } from "../../base/layout.ts";
import {
  BOOLEAN,
  BYTES,
  decodeShape,
  encodeShape,
  listOf,
  oneOf,
  optional,
  type Shape,
  struct,
  TEXT,
  WHOLE,
} from "../../base/shape.ts";
import type { KeyInterval } from "../key-record.ts";
import { FACT, type Fact, factInText } from "./facts.ts";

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
  readonly fact?: Fact | undefined;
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

/** Set in the byte of a note's kind if a fact follows. Releases up to 0.13.0 cannot read such a note. */
const HAS_FACT = 0x80;

const NOTE_BODY = struct<Omit<AuditNote, "what" | "fact">>({
  who: TEXT,
  source: TEXT,
  wallMs: WHOLE,
  detail: TEXT,
  deleted: optional(
    struct<Deletion>({ start: BYTES, end: optional(BYTES), count: WHOLE, revision: WHOLE, isOpen: BOOLEAN }),
  ),
});

const NOTE: Shape<AuditNote> = {
  write(writer, note) {
    NOTE_BODY.write(writer.u8(AUDIT_KINDS.indexOf(note.what) | (note.fact ? HAS_FACT : 0)), note);
    if (note.fact) FACT.write(writer, note.fact);
  },
  read(reader) {
    const tag = reader.u8();
    const what = AUDIT_KINDS[tag & ~HAS_FACT];
    if (what === undefined) throw new LayoutError("the kind of an audit entry is out of range");
    const body = NOTE_BODY.read(reader);
    const fact = tag & HAS_FACT ? FACT.read(reader) : factInText(body.detail);
    return { what, ...body, ...(fact && { fact }) };
  },
};

export const AUDIT_NOTES = listOf(NOTE);
export const AUDIT_ENTRY: Shape<AuditEntry> = {
  write: (writer, entry) => NOTE.write(writer.safeInteger(entry.id).safeInteger(entry.droppedBefore), entry),
  read: (reader) => ({ id: reader.safeInteger(), droppedBefore: reader.safeInteger(), ...NOTE.read(reader) }),
};

/** The note in a form that a node or client at this version can read. */
export function noteAt<Note extends AuditNote>(version: ClusterVersion, note: Note): Note {
  return hasRule(version, "audit-facts") ? note : { ...note, fact: undefined };
}

/** The same for the body of a row. The row of the trail's setting is no entry, and stays as it is. */
export function rowAt(version: ClusterVersion, body: Uint8Array | undefined): Uint8Array | undefined {
  const entry = body && decodeShape(AUDIT_ENTRY, body);
  return typeof entry === "object" ? encodeShape(AUDIT_ENTRY, noteAt(version, entry)) : body;
}

/** The argument of the operation `audit-note`. */
export function encodeNotes(version: ClusterVersion, notes: readonly AuditNote[]): Uint8Array {
  return encodeShape(
    AUDIT_NOTES,
    notes.map((note) => noteAt(version, note)),
  );
}

/** The audit action for one step of a range delete, unless the step found no keys. */
export function deletionActs({ start, end }: KeyInterval, step: Omit<Deletion, keyof KeyInterval>): Act[] {
  return step.count === 0 ? [] : [{ what: "delete-range", detail: "", deleted: { start, end, ...step } }];
}
