import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { KeyRecord } from "../key-record.ts";
import type { Author } from "./authors.ts";
import type { WorkBudget } from "./work-budget.ts";

/** A change of one key, as watches report it and the history keeps it. */
export interface ChangeRecord {
  readonly key: Uint8Array;
  /** Shared by all changes of one request. */
  readonly revision: number;
  /** The record after the change; undefined when the key was deleted or has expired. */
  readonly record: KeyRecord | undefined;
  /** The revision of the key's previous change, including deletes; 0 if unknown. */
  readonly previousRevision: number;
  /** The wall-clock time, in ms since 1970. It is absent, like `author`, in a change from before the upgrade to 0.3.0. */
  readonly wallMs?: number;
  /** The author number assigned by `Authors`. */
  readonly author?: number;
  /** For a put of an expiring key: the remaining TTL of the key or its lease, in ms. Absent before the upgrade. */
  readonly timeLeftMs?: number;
  /**
   * In a *late removal*: the earlier revision of the range delete since which the key has been gone (`kv/clearings.ts`).
   * Release 0.5.0 neither writes nor hashes it, so the state hash leaves it out.
   */
  readonly effectiveRevision?: number;
  /** The time of that revision. It is not stored; `EventReader` adds it. */
  readonly effectiveMs?: number;
}

/** Consecutive changes. */
export interface ChangeRow {
  readonly events: readonly ChangeRecord[];
  /** Set if the row only continues this revision. */
  readonly within?: { readonly revision: number; readonly part: number };
}

/**
 * The changes of the retained window, as of the last applied slot. Nothing may be applied while a caller walks them,
 * so finish or abandon a walk within one iteration of the loop.
 */
export interface EventReader {
  /** The store revision, which is the revision of the latest change. */
  readonly revision: number;
  /** The highest compacted revision, or 0 if nothing is compacted. */
  readonly compacted: number;
  /** Changes at `from` and later, in the order in which they were made; `from` is above `compacted`. */
  events(from: number): Iterable<ChangeRecord>;
  /** The same changes by rows, so that a reader can stop inside a huge revision, and continue at that row's `part`. */
  rows(from: number, part: number): Iterable<ChangeRow>;
  /**
   * The change to which `newest`, a tombstone or a `previousRevision` of this key refers; `revision` is above `compacted`. The
   * change has the revision and the time at which it took effect, and these may be earlier.
   */
  at(key: Uint8Array, revision: number, budget?: WorkBudget): ChangeRecord;
  /**
   * The record that a retained change replaced or deleted; undefined when the key was absent. It is "forgotten" only if
   * this node never had it, or had no free space for it.
   */
  replacedBy(change: ChangeRecord, budget?: WorkBudget): KeyRecord | undefined | "forgotten";
  /** The revision of a key's last change; 0 when none is known. */
  newest(key: Uint8Array): number;
  /** Undefined if the change has no author or the name is no longer retained. */
  authorOf(change: ChangeRecord): Author | undefined;
}

/** The change with the revision and the time at which it took effect. */
export function asInEffect({ effectiveRevision, effectiveMs, ...change }: ChangeRecord): ChangeRecord {
  if (effectiveRevision === undefined) return change;
  return {
    ...change,
    revision: effectiveRevision,
    ...(effectiveMs !== undefined && { wallMs: effectiveMs }),
  };
}

/** Whether the key existed before the change. */
export function replacesRecord({ previousRevision, record, revision }: ChangeRecord): boolean {
  return previousRevision > 0 && record?.createRevision !== revision;
}

/**
 * A `touch` changes no record, but the copy of a shard must find it among the changes. While a key is being copied,
 * its touch therefore leaves a note: a change of the empty key, which no reader sees, with the key as its value.
 */
export function touchNote(key: Uint8Array, revision: number): ChangeRecord {
  const record = { value: key, createRevision: revision, modRevision: revision, version: 1, leaseId: 0 };
  return { key: EMPTY_BYTES, revision, record, previousRevision: 0 };
}

/** The arrival of shards changes no key, but a read at a time must know when it was. It leaves a note that names no key. */
export function arrivalNote(revision: number): ChangeRecord {
  return touchNote(EMPTY_BYTES, revision);
}

/** The key that a note names; undefined for a real change. */
export function touchedKey(event: ChangeRecord): Uint8Array | undefined {
  return event.key.length === 0 ? event.record?.value : undefined;
}
