import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { KeyInterval, KeyRecord } from "../key-record.ts";
import type { Author } from "./authors.ts";
import type { WorkBudget } from "./work-budget.ts";

/** A change to one key, as stored in the history and reported by watches. */
export interface ChangeRecord {
  readonly key: Uint8Array;
  /** Shared by all changes of one request. */
  readonly revision: number;
  /** The record after the change; undefined when the key was deleted or has expired. */
  readonly record: KeyRecord | undefined;
  /** The revision of the key's previous change, including deletes; 0 if unknown. */
  readonly previousRevision: number;
  /** Wall-clock time, in Unix milliseconds. Like `author`, absent in changes made before the upgrade to 0.3.0. */
  readonly wallMs?: number;
  /** The author number assigned by `Authors`. */
  readonly author?: number;
  /** For a put of an expiring key: the remaining TTL of the key or its lease, in ms. Absent before the upgrade. */
  readonly timeLeftMs?: number;
  /**
   * When the TTL of the replaced record would have ended, in Unix milliseconds, or `NO_EXPIRY_MS`. Absent before format 26,
   * and in an ordinary put, where neither record has a TTL.
   */
  readonly replacedExpiryMs?: number;
  /**
   * For a *late removal*, the revision of the range delete that logically deleted the key (`kv/clearings.ts`). Release
   * 0.5.0 neither writes nor hashes it, so it is excluded from the state hash.
   */
  readonly effectiveRevision?: number;
  /** The time of that revision. It is not stored; `EventReader` adds it. */
  readonly effectiveMs?: number;
}

/** A change whose optional fields are still being set. */
export type OpenChange = { -readonly [Name in keyof ChangeRecord]: ChangeRecord[Name] };

/** Consecutive changes. */
export interface ChangeRow {
  readonly events: readonly ChangeRecord[];
  /** Set if the row only continues this revision. */
  readonly within?: { readonly revision: number; readonly part: number };
}

/**
 * The retained changes as of the last applied slot. No slot may be applied during a scan, so finish or abandon it
 * within one event loop iteration.
 */
export interface EventReader {
  /** The store revision, which is the revision of the latest change. */
  readonly revision: number;
  /** The highest compacted revision, or 0 if nothing is compacted. */
  readonly compacted: number;
  /** The creates and deletes of recent revisions. */
  readonly growth: Growth;
  /** Yields changes in order, starting at `from`, which must be above `compacted`. */
  events(from: number): Iterable<ChangeRecord>;
  /** Like `events`, but yields rows, so a reader can pause within a large revision and resume at a `part`. */
  rows(from: number, part: number): Iterable<ChangeRow>;
  /**
   * The change to which `newest`, a tombstone or a `previousRevision` of this key refers; `revision` is above
   * `compacted`. It carries its effective revision and time, which may be earlier.
   */
  at(key: Uint8Array, revision: number, budget?: WorkBudget): ChangeRecord;
  /** Like `at`, but undefined if the budget runs out in a large revision. Call it again with the same cursor. */
  seek(key: Uint8Array, revision: number, budget: WorkBudget, cursor: SeekCursor): ChangeRecord | undefined;
  /**
   * The key's first change above `revision`, as it is stored, if a forward scan has reached it. The scan is shared by all
   * keys, and this call advances it by about `work`. It may also never report the change.
   */
  firstAfter(key: Uint8Array, revision: number, work: number, budget: WorkBudget): ChangeRecord | undefined;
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

/** Consecutive revisions up to `last`, and their effect on a count. `growth` is undefined if their changes must be read. */
export interface Stretch {
  readonly last: number;
  readonly growth: number | undefined;
}

export interface Growth {
  /** Nothing is known about this revision and earlier ones. */
  readonly since: number;
  /**
   * The stretch that begins at a revision. Each create and delete in the interval counts with the weight of its revision.
   * From `from` on, the weight must never return to an earlier value.
   */
  stretchFrom(from: number, interval: KeyInterval, weightAt: (revision: number) => number): Stretch;
}

/** How far a `seek` has come. If other reads evict its scan from the cache, the next call finishes in one step, so that they cannot starve it. */
export interface SeekCursor {
  part: number;
}

/** Returns the change with its effective revision and time. */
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
 * A `touch` does not modify the record, but a shard copy must see it in the history. Touching a key that is being
 * copied therefore writes a note: a hidden change to the empty key, whose value is the touched key.
 */
export function touchNote(key: Uint8Array, revision: number): ChangeRecord {
  const record = { value: key, createRevision: revision, modRevision: revision, version: 1, leaseId: 0 };
  return { key: EMPTY_BYTES, revision, record, previousRevision: 0 };
}

/** A shard's arrival changes no keys, but point-in-time reads need its timestamp. Recorded as a keyless note. */
export function arrivalNote(revision: number): ChangeRecord {
  return touchNote(EMPTY_BYTES, revision);
}

/** Returns the key that a note refers to, or undefined for a regular change. */
export function touchedKey(event: ChangeRecord): Uint8Array | undefined {
  return event.key.length === 0 ? event.record?.value : undefined;
}
