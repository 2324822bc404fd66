import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { type ChangeRecord, replacesRecord } from "../../../core/kv/history/change-record.ts";
import { eventsFollowing, ROW_HEADER_BYTES } from "../../../core/kv/history/event-layout.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import {
  type ChangeBlocks,
  eventRowsInPlace,
  type Position,
  packedKeyRows,
} from "../../../core/kv/memtable/packed-rows.ts";
import { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import type { ChangeReader, MachineMeta } from "../../../core/kv/state.ts";

/** The effect of a commit on a key's row in the `replaced` table. */
export interface ReplacedWrite {
  readonly key: Uint8Array;
  /** Undefined removes the row. "stored" stands for the record that the key has before the commit. */
  readonly record: KeyRecord | "stored" | undefined;
}

type StoredKeys = Pick<ChangeReader, "head" | "tombstone" | "replaced" | "eventRows">;

/**
 * Decides which old records one commit keeps. A change finds the record that it replaced in the change before it. Only a
 * key's oldest retained change cannot, so the table `replaced` has that one record, until this change is trimmed too.
 *
 * A record gets there in two ways: its own change leaves the history while a later one stays, or a new change replaces
 * it when the history does not have it.
 */
export class ReplacedRecords {
  readonly #stored: StoredKeys;
  readonly #changes: ChangeBlocks;
  readonly #meta: MachineMeta;
  readonly #isSpaceLow: boolean;
  /** The last change trimmed from the history for each key. */
  readonly #leaving = new Map<string, ChangeRecord>();
  /** The results of `#revisionNeedsNoRecord`. */
  readonly #checkedRevisions = new Map<number, boolean>();
  #written: ReadonlyMap<string, ChangeRecord> | undefined;

  /** `stored` is the state before the commit. `changes` and `meta` are those of its flush. */
  constructor(stored: StoredKeys, changes: ChangeBlocks, meta: MachineMeta, isSpaceLow: boolean) {
    this.#stored = stored;
    this.#changes = changes;
    this.#meta = meta;
    this.#isSpaceLow = isSpaceLow;
  }

  /** The flush's last change of each key that it writes or removes, by the key's text. */
  get written(): ReadonlyMap<string, ChangeRecord> {
    this.#written ??= changesAt(this.#changes, this.#changes.keys);
    return this.#written;
  }

  /** Call for each change that the commit removes, oldest first. */
  onTrimmed(change: ChangeRecord, text = keyText(change.key)): void {
    this.#leaving.set(text, change);
  }

  /** Whether, after the flush, the history still has a change of this key that needs the record before it. */
  isRetained(key: Uint8Array, text = keyText(key)): boolean {
    const { compacted } = this.#meta;
    const written = this.written.get(text);
    if (written !== undefined) return written.revision > compacted && !this.#needsNoRecord(written);
    const head = this.#stored.head(key);
    if (head !== undefined) return head.modRevision > compacted;
    const deleted = this.#stored.tombstone(key) ?? 0;
    return deleted > compacted && !(this.#isSpaceLow && this.#revisionNeedsNoRecord(deleted));
  }

  /** Call once, after the trim. The records are views of the changes. */
  writes(): ReplacedWrite[] {
    const replacing = this.#readBatch();
    if (replacing.length === 0 && this.#leaving.size === 0) return [];
    const writes = new Map<string, ReplacedWrite>();
    for (const [text, change] of this.#leaving) {
      const write = this.#afterLeaving(change, this.isRetained(change.key, text));
      if (write !== undefined) writes.set(text, write);
    }
    const arrived = changesAt(this.#changes, this.#changes.arrived);
    for (const { key, previousRevision } of replacing) {
      const text = keyText(key);
      if (this.#leaving.get(text)?.revision === previousRevision) continue;
      const { record } = arrived.get(text) ?? {};
      if (record?.modRevision === previousRevision) writes.set(text, { key, record });
      else if (this.#stored.head(key)?.modRevision === previousRevision)
        writes.set(text, { key, record: "stored" });
    }
    return [...writes.values()];
  }

  /** Notes the changes that never reach the disk. Returns those that replace a record from outside the history. */
  #readBatch(): ChangeRecord[] {
    const { compacted, sharding } = this.#meta;
    if (compacted === 0 && sharding === undefined) return [];
    const shards = new OwnedShards(ROOT_GROUP, sharding);
    const outsideUpTo = Math.max(
      compacted,
      shards.transfers.findLast(({ isArrival }) => isArrival)?.revision ?? 0,
    );
    const replacing: ChangeRecord[] = [];
    for (const row of eventRowsInPlace(this.#changes, 0)) {
      if (row.revision <= compacted) for (const change of row.events) this.onTrimmed(change);
      for (const change of eventsFollowing(row.encoded.subarray(ROW_HEADER_BYTES), outsideUpTo)) {
        const { key, revision, previousRevision } = change;
        if (revision <= compacted || !replacesRecord(change) || this.#needsNoRecord(change)) continue;
        if (previousRevision <= compacted || shards.isBeforeArrival(key, previousRevision, revision))
          replacing.push(change);
      }
    }
    return replacing;
  }

  #afterLeaving(
    { key, revision, record }: ChangeRecord,
    hasRetainedChange: boolean,
  ): ReplacedWrite | undefined {
    const [kept] = this.#stored.replaced(key);
    // The trim may lag behind the flushes, which may already have retained a later record.
    if (hasRetainedChange && kept !== undefined && kept.modRevision >= revision) return undefined;
    if (hasRetainedChange && record !== undefined) return { key, record };
    return kept && { key, record: undefined };
  }

  /**
   * A range delete can be compacted before its last step. No read can reach the values that it removes afterward, and
   * only a lagging watch could report them. Copying them would use up the space that the compaction was meant to free.
   */
  #needsNoRecord({ effectiveRevision }: ChangeRecord): boolean {
    return this.#isSpaceLow && effectiveRevision !== undefined && effectiveRevision <= this.#meta.compacted;
  }

  /** Checks every change of a stored revision, because an expiry can remove covered keys together with others. */
  #revisionNeedsNoRecord(revision: number): boolean {
    let needsNone = this.#checkedRevisions.get(revision);
    if (needsNone !== undefined) return needsNone;
    needsNone = true;
    for (const row of this.#stored.eventRows(revision)) {
      needsNone = row.events.every((change) => change.revision !== revision || this.#needsNoRecord(change));
      if (!needsNone || row.revision > revision) break;
    }
    this.#checkedRevisions.set(revision, needsNone);
    return needsNone;
  }
}

/** The changes at these positions, by `keyText`. */
export function changesAt(changes: ChangeBlocks, keys: readonly Position[]): Map<string, ChangeRecord> {
  const found = Array.from(packedKeyRows({ ...changes, keys }), (row) => row.inPlace());
  return new Map(found.map((change) => [keyText(change.key), change]));
}
