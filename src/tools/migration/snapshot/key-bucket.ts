import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { replacesRecord } from "../../../core/kv/history/change-record.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import type { EventRow, KeyRow, MachineMeta, ReplacedRow } from "../../../core/kv/state.ts";
import { visibleCompacted } from "../../../node/storage/format/visible-row.ts";
import { decode, encode } from "../../../system/etcd-protocol/codec.ts";
import { keyValueOf } from "../../../system/etcd-protocol/key-value.ts";
import { type NewRow, newRow } from "../bolt/bolt-writer.ts";
import { bigEndian, revisionKey } from "./buckets.ts";
import type { ScratchFile } from "./scratch-file.ts";
import { SortedIndex } from "./sorted-index.ts";

/** Where a `KeyValue` lies in the scratch file. `subRevision` orders the changes of one revision. */
type Stored = readonly [offset: number, length: number, subRevision?: number];

/** What an entry says about a key at a revision. `replaced` means that a later change of the history replaced that record. */
const FACT = { replaced: 0, put: 1, delete: 2, current: 3 } as const;
type Fact = (typeof FACT)[keyof typeof FACT];
/** An entry's key is the revision in 8 bytes, the fact, and the user's key. */
const FACT_AT = 8;

interface Change {
  readonly stored: Stored;
  readonly subRevision: number;
  readonly isDelete: boolean;
}

/**
 * Sorts the keys and the history of a kvd snapshot into the rows of etcd's bucket `key`. These are the current records, the changes
 * since the last compaction, and the older records that those changes replaced.
 */
export class KeyBucket implements AsyncIterable<NewRow> {
  /** The oldest revision that can be read. It is final once the rows were iterated. */
  compacted: number;
  readonly #revision: number;
  /** The history has all changes from this revision on. */
  readonly #historyFrom: number;
  /** The last revision of a range delete that took several. etcd would show a part of that delete at earlier ones. */
  #lastLate = 0;
  readonly #scratch: ScratchFile;
  readonly #byKey: SortedIndex<readonly [offset: number, length: number, revision: number, leaseId: number]>;
  readonly #byRevision: SortedIndex<Stored>;

  constructor(machine: MachineMeta, scratch: ScratchFile, signal: AbortSignal) {
    const { revision, floor = 0, sharding } = machine;
    // The history lacks the changes that keys had while they were in another group.
    const unknown = sharding === undefined ? visibleCompacted(machine) : revision;
    this.#historyFrom = Math.max(unknown + 1, floor);
    // etcd lets a watch begin at the compacted revision, so all changes of that one must be known.
    this.compacted = unknown === 0 ? floor : this.#historyFrom;
    this.#revision = revision;
    this.#scratch = scratch;
    this.#byKey = new SortedIndex(scratch, signal);
    this.#byRevision = new SortedIndex(scratch, signal);
  }

  /** Takes the rows in the order of the snapshot, where a later one replaces an earlier one. */
  async add(row: KeyRow | ReplacedRow | EventRow): Promise<void> {
    if (row.table === "events") return this.#addEvents(row);
    const { key, record } = row;
    if (row.table === "keys")
      return this.#byKey.set(
        key,
        record && [...(await this.#store(key, record)), record.modRevision, record.leaseId],
      );
    if (record !== undefined && record.modRevision < this.#historyFrom)
      await this.#note(record.modRevision, FACT.put, key, await this.#store(key, record));
  }

  /** Call after the last row. `newLeaseOf` may attach a current key to another lease. */
  async finish(newLeaseOf: (key: Uint8Array, leaseId: number) => bigint | undefined): Promise<void> {
    this.compacted = Math.max(this.compacted, this.#lastLate);
    for await (const [key, [offset, length, revision, leaseId]] of this.#byKey.entries()) {
      const lease = newLeaseOf(key, leaseId);
      const stored: Stored =
        lease === undefined
          ? [offset, length]
          : await this.#append(
              encode("KeyValue", { ...decode("KeyValue", this.#scratch.read(offset, length)), lease }),
            );
      await this.#note(revision, FACT.current, key, stored);
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<NewRow> {
    let revision = 0;
    // A key maps to undefined while it waits for its replaced record.
    const changes = new Map<string, Change | undefined>();
    for await (const [entry, stored] of this.#byRevision.entries()) {
      const next = Number(entry.readBigInt64BE());
      if (next !== revision) {
        yield* this.#rowsOf(revision, [...changes.values()]);
        changes.clear();
        revision = next;
      }
      const [fact, key] = [entry[FACT_AT], entry.toString("latin1", FACT_AT + 1)];
      const subRevision = stored[2] ?? changes.get(key)?.subRevision ?? 0;
      if (fact === FACT.replaced) changes.set(key, undefined);
      else if (fact === FACT.current || revision >= this.#historyFrom || changes.has(key))
        changes.set(key, { stored, subRevision, isDelete: fact === FACT.delete });
    }
    yield* this.#rowsOf(revision, [...changes.values()]);
    // etcd goes on from its last row, and kvd's last revision may have no change. `etcdutl` bumps it with such a row too.
    if (this.#revision > Math.max(revision, this.compacted, 1))
      yield newRow(revisionKey(this.#revision), EMPTY_BYTES);
  }

  #rowsOf(revision: number, changes: readonly (Change | undefined)[]): NewRow[] {
    const known = changes
      .filter((change) => change !== undefined)
      .sort((one, other) => one.subRevision - other.subRevision);
    // A node may lack a replaced record. etcd would then answer a read of the past wrongly.
    if (known.length < changes.length) this.compacted = Math.max(this.compacted, this.#revision);
    return known.map(({ stored: [offset, length], isDelete }, subRevision) => ({
      key: revisionKey(revision, subRevision, isDelete),
      valueBytes: length,
      value: () => this.#scratch.read(offset, length),
    }));
  }

  async #addEvents({ events, part }: EventRow): Promise<void> {
    for (const [index, change] of events.entries()) {
      const { key, revision, record, previousRevision } = change;
      if (change.effectiveRevision !== undefined) this.#lastLate = Math.max(this.#lastLate, revision);
      const stored = [...(await this.#store(key, record)), part + index / events.length] as const;
      await this.#note(revision, record === undefined ? FACT.delete : FACT.put, key, stored);
      if (revision > this.compacted && previousRevision < this.#historyFrom && replacesRecord(change))
        await this.#note(previousRevision, FACT.replaced, key, [0, 0]);
    }
  }

  #note(revision: number, fact: Fact, key: Uint8Array, stored: Stored): Promise<void> {
    return this.#byRevision.set(
      Buffer.concat([bigEndian(BigInt(revision)), Uint8Array.of(fact), key]),
      stored,
    );
  }

  #store(key: Uint8Array, record: KeyRecord | undefined): Promise<readonly [number, number]> {
    return this.#append(encode("KeyValue", record === undefined ? { key } : keyValueOf(key, record)));
  }

  async #append(bytes: Uint8Array): Promise<readonly [number, number]> {
    return [await this.#scratch.append(bytes), bytes.length];
  }
}
