import { setImmediate } from "node:timers/promises";
import { assert } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { type ChangeRecord, replacesRecord } from "../../../core/kv/history/change-record.ts";
import { decodeEvents, ROW_HEADER_BYTES } from "../../../core/kv/history/event-layout.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import type { EventRow, KeyRow, ReplacedRow } from "../../../core/kv/state.ts";
import { visibleCompacted } from "../../../node/storage/format/visible-row.ts";
import type { StoredStream } from "../../../node/storage/offline/stored-stream.ts";
import { type NewRow, newRow } from "../bolt/bolt-writer.ts";
import { revisionKey } from "./buckets.ts";
import { KeyValueRow, NO_RECORD, type Placed, placed, withLease } from "./key-value-row.ts";
import { type RowPage, rowPages } from "./row-pages.ts";
import type { ScratchFile } from "./scratch-file.ts";
import { SortedIndex } from "./sorted-index.ts";

/** The status of a record that predates the history. `needed` means that a change in the history replaced it. */
const FACT = { needed: "0", known: "1", current: "2" } as const;
type Fact = (typeof FACT)[keyof typeof FACT];
/** An entry's key is the revision in this many digits of base 36, the fact, and the user's key. */
const FACT_AT = 11;

/**
 * Builds the rows of etcd's `key` bucket, which is ordered by revision, from a snapshot that it can read at any offset.
 * The values stay there until they are written.
 *
 * The *history* is the changes since the last compaction. The snapshot has them in order, so they are simply read again. Before them
 * come the *older* records: those that are still current, and those that the history has replaced. The snapshot orders these by key,
 * so an index sorts their places.
 */
export class KeyBucket implements AsyncIterable<readonly NewRow[]> {
  /** The oldest readable revision. Final only after the rows have been iterated. */
  compacted: number;
  readonly #stream: StoredStream;
  readonly #signal: AbortSignal;
  /** The history is complete from this revision onward. */
  readonly #historyFrom: number;
  /** The stream ranges that contain history rows. */
  readonly #history: { readonly start: number; end: number }[] = [];
  #lastChanged = 0;
  /** The last revision of a multi-revision range delete. At earlier ones, etcd would expose a partial delete. */
  #lastLate = 0;
  /** A key may have several rows in the snapshot; the last one wins. */
  readonly #byKey: SortedIndex<Placed>;
  readonly #older: SortedIndex<Placed>;
  /** Current records in the history that are reassigned to another lease, by key. */
  readonly #newLeases = new Map<string, readonly [revision: number, leaseId: number]>();

  constructor(stream: StoredStream, scratch: ScratchFile, signal: AbortSignal) {
    const { machine } = stream.manifest;
    const { revision, floor = 0, sharding } = machine;
    // The history omits changes made while a key belonged to another group.
    const unknown = sharding === undefined ? visibleCompacted(machine) : revision;
    this.#historyFrom = Math.max(unknown + 1, floor);
    // etcd allows a watch to start at the compacted revision, so that revision must be complete.
    this.compacted = unknown === 0 ? floor : this.#historyFrom;
    this.#stream = stream;
    this.#signal = signal;
    this.#byKey = new SortedIndex(scratch, signal);
    this.#older = new SortedIndex(scratch, signal);
  }

  /** Rows must be added in snapshot order. Call `spill` after each page. */
  add(row: KeyRow | ReplacedRow | EventRow, page: RowPage): void {
    if (row.table === "events") this.#addChanges(row.events, page);
    else if (row.table === "keys") this.#byKey.set(keyText(row.key), row.record && placed(row.record, page));
    else this.#addOlder(row, page);
  }

  async spill(): Promise<void> {
    await this.#byKey.spill();
    await this.#older.spill();
  }

  /** Call after the last row. `newLeaseOf` may attach a current key to another lease. */
  async finish(newLeaseOf: (key: string, leaseId: number) => number | undefined): Promise<void> {
    this.compacted = Math.max(this.compacted, this.#lastLate);
    for await (const entries of this.#byKey.pages()) {
      for (const [key, record] of entries) {
        const [revision, , , , , leaseId] = record;
        const lease = newLeaseOf(key, leaseId);
        if (revision < this.#historyFrom)
          this.#note(revision, FACT.current, key, lease === undefined ? record : withLease(record, lease));
        else if (lease !== undefined) this.#newLeases.set(key, [revision, lease]);
      }
      await this.#older.spill();
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<readonly NewRow[]> {
    const lastOlder = yield* this.#olderRows();
    yield* this.#historyRows();
    const { revision } = this.#stream.manifest.machine;
    // etcd resumes from its last row, but kvd's last revision may have no change. `etcdutl` bumps revisions the same way.
    if (revision > Math.max(lastOlder, this.#lastChanged, this.compacted, 1))
      yield [newRow(revisionKey(revision), EMPTY_BYTES)];
  }

  #addChanges(changes: readonly ChangeRecord[], page: RowPage): void {
    for (const change of changes) {
      const { key, revision, previousRevision } = change;
      if (change.effectiveRevision !== undefined) this.#lastLate = Math.max(this.#lastLate, revision);
      if (revision > this.compacted && previousRevision < this.#historyFrom && replacesRecord(change))
        this.#note(previousRevision, FACT.needed, keyText(key), NO_RECORD);
      if (revision < this.#historyFrom) this.#addOlder(change, page);
      else this.#addToHistory(revision, page);
    }
  }

  #addToHistory(revision: number, { start, end }: RowPage): void {
    assert(revision >= this.#lastChanged, "a snapshot has its changes in the order of their revisions");
    this.#lastChanged = revision;
    const last = this.#history.at(-1);
    if (last !== undefined && last.end >= start) last.end = end;
    else this.#history.push({ start, end });
  }

  #addOlder({ key, record }: Pick<KeyRow, "key" | "record">, page: RowPage): void {
    if (record !== undefined && record.modRevision < this.#historyFrom)
      this.#note(record.modRevision, FACT.known, keyText(key), placed(record, page));
  }

  #note(revision: number, fact: Fact, key: string, record: Placed): void {
    this.#older.set(revision.toString(36).padStart(FACT_AT, "0") + fact + key, record);
  }

  /** Returns the last revision that has an entry. */
  async *#olderRows(): AsyncGenerator<readonly NewRow[], number> {
    let revision = 0;
    // A key maps to undefined until its previous record is found.
    const records = new Map<string, Placed | undefined>();
    const rows: NewRow[] = [];
    const endRevision = (): void => {
      let subRevision = 0;
      for (const [key, record] of records) {
        // A node may lack a replaced record. Historical reads from etcd would then be wrong.
        if (record === undefined)
          this.compacted = Math.max(this.compacted, this.#stream.manifest.machine.revision);
        else rows.push(new KeyValueRow(revisionKey(revision, subRevision++), key, record, this.#stream));
      }
      records.clear();
    };
    for await (const entries of this.#older.pages()) {
      for (const [entry, record] of entries) {
        const next = Number.parseInt(entry.slice(0, FACT_AT), 36);
        if (next !== revision) endRevision();
        revision = next;
        const [fact, key] = [entry[FACT_AT], entry.slice(FACT_AT + 1)];
        if (fact === FACT.needed) records.set(key, undefined);
        else if (fact === FACT.current || records.has(key)) records.set(key, record);
      }
      yield rows.splice(0);
    }
    endRevision();
    yield rows;
    return revision;
  }

  async *#historyRows(): AsyncGenerator<readonly NewRow[]> {
    let [last, subRevision] = [0, 0];
    for (const page of rowPages(this.#stream, this.#history)) {
      const rows: NewRow[] = [];
      for (const { table, value } of page.rows) {
        if (table !== "events" || value === undefined) continue;
        for (const change of decodeEvents(value.subarray(ROW_HEADER_BYTES))) {
          if (change.revision < this.#historyFrom) continue;
          subRevision = change.revision === last ? subRevision + 1 : 0;
          last = change.revision;
          rows.push(this.#rowOf(change, subRevision, page));
        }
      }
      yield rows;
      await setImmediate(undefined, { signal: this.#signal });
    }
  }

  #rowOf({ key, revision, record }: ChangeRecord, subRevision: number, page: RowPage): NewRow {
    const text = keyText(key);
    const own = record === undefined ? NO_RECORD : placed(record, page);
    const given = this.#newLeases.size === 0 ? undefined : this.#newLeases.get(text);
    const leased = given?.[0] === revision ? withLease(own, given[1]) : own;
    return new KeyValueRow(
      revisionKey(revision, subRevision, record === undefined),
      text,
      leased,
      this.#stream,
    );
  }
}
