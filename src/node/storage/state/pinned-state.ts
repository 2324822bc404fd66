import { compareBytes, concatBytes } from "../../../core/base/bytes.ts";
import { type GroupId, ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import { newCopy } from "../../../core/base/new-bytes.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { Principal } from "../../../core/kv/access/principal.ts";
import { decodeExecuted } from "../../../core/kv/exactly-once/executed-layout.ts";
import { decodeEvents } from "../../../core/kv/history/event-layout.ts";
import type { KeyHead, KeyInterval, KeyRecord, ListedHead } from "../../../core/kv/key-record.ts";
import { decodeCount, decodeExpiry, decodeLease, decodePrincipal } from "../../../core/kv/row-bodies.ts";
import type { ExecutedRecord } from "../../../core/kv/slot-effects.ts";
import type { AppliedState, EventRow, Expiry, Lease, StoredCount } from "../../../core/kv/state.ts";
import { type Environment, PAGE_BYTES, type RangeBounds, type ReadTransaction, type Row } from "../disk.ts";
import { isIntact, openRecord } from "../format/record.ts";
import { isReference } from "../format/reference-rows.ts";
import {
  eventKey,
  groupKey,
  type RowTable,
  readChunk,
  readLeaseId,
  readPrincipalId,
  readRevision,
  readSlot,
  readUserKey,
  userKey,
} from "../format/schema.ts";
import { mayShareValues } from "../format/shared-values.ts";
import { rowCounts } from "../format/state-mark.ts";
import { isSoundRow, RECORD_TYPES } from "../format/stored-row.ts";
import type { StateMark } from "../snapshot.ts";
import type { WalkedRow, WalkStart } from "../snapshots/snapshot-writer.ts";
import { ValueReferences } from "./value-references.ts";

/** The key of a state's mark. */
export const MARK_KEY = groupKey(ROOT_GROUP);
export const ALL_ROWS: RangeBounds = {
  start: groupKey(ROOT_GROUP),
  end: groupKey((ROOT_GROUP + 1) as GroupId),
};

/** A count first checks whether its range ends within this many keys. */
const SHORT_RANGE_KEYS = 2_000;

/** A state's environment, and the dependencies for verifying its records. */
export interface StateFiles {
  readonly environment: Environment;
  readonly crypto: Crypto;
}

/** Takes a damaged state out of service. */
export type OnDamage = (reason: string, cause?: unknown) => never;

/** Two adjacent keys in a table. Undefined means the start or end of the table. */
interface Gap {
  readonly after: Uint8Array | undefined;
  readonly before: Uint8Array | undefined;
}

/**
 * Reads and verifies the rows of a state as of one commit. Later commits stay hidden until `advance`.
 *
 * A damaged key hides its own row, and can misdirect searches for other keys. Such a search always ends next to the damaged
 * row, or between two rows that do not enclose its key. So a miss, and each end of a range, verifies those rows. That holds
 * only until a write is misdirected too, so each commit is followed by `verifyWrites`.
 */
export class PinnedState implements AppliedState {
  readonly references: ValueReferences;
  #environment: Environment;
  readonly #crypto: Crypto;
  readonly #damaged: OnDamage;
  /** The gap of each table's last miss. New keys are often consecutive, and then need no further check. */
  readonly #gaps = new Map<RowTable, Gap>();
  #snapshot: ReadTransaction;
  #mark: StateMark;

  /** `mark` belongs to the latest commit. */
  constructor({ environment, crypto }: StateFiles, mark: StateMark, damaged: OnDamage) {
    this.#environment = environment;
    this.#crypto = crypto;
    this.#damaged = damaged;
    this.#mark = mark;
    this.#snapshot = environment.pin("meta", MARK_KEY);
    this.references = new ValueReferences(crypto, (table, key) => this.#read(table, key), damaged);
  }

  get mark(): StateMark {
    return this.#mark;
  }

  /** Advances to the latest commit, which has this mark and may be in another environment. */
  advance(mark: StateMark, environment = this.#environment): void {
    this.release();
    this.#environment = environment;
    this.#snapshot = this.#reading(() => this.#environment.pin("meta", MARK_KEY));
    this.#mark = mark;
    this.#gaps.clear();
  }

  /** Lets LMDB reuse the pages of the pinned commit. */
  release(): void {
    this.#environment.unpin(this.#snapshot);
  }

  bytes(): number {
    return this.#reading(() => this.#environment.bytes());
  }

  snapshotBytesMax(): number {
    // A snapshot repeats each referenced value that it does not share. A key refers to one change, which is large or
    // takes at most half a leaf.
    const { leaves, large } = this.#reading(() => this.#environment.tableBytes("events"));
    const small = Math.min(leaves, (this.#mark.machine.keyCount * PAGE_BYTES) / 2);
    return this.bytes() + small + (mayShareValues(this.#mark) ? 0 : large);
  }

  /** The rows in snapshot format. */
  *snapshotRows({ table, after, sharesValues, holding }: WalkStart): Generator<WalkedRow> {
    const { references } = this;
    for (const { key, value } of this.#rows(table, rowsAfter(after))) {
      if (sharesValues && table === "keys" && references.isHeld(key, value, holding)) {
        yield { table, key, value: undefined, isOmitted: true };
        continue;
      }
      const row = references.whole({ table, key, value });
      // Resolving a reference has already verified the value.
      if (row.value === value && !isSoundRow(this.#crypto, row))
        this.#damaged("a record failed verification");
      const holdsKey = sharesValues && table === "events" && references.holdsKey(key, value);
      yield holdsKey ? { table, key, value, holdsKey } : row;
    }
  }

  /** A table's rows after a key, verified and in stored form. */
  *storedRows(table: RowTable, after: Uint8Array | undefined): Generator<Row> {
    for (const row of this.#rows(table, rowsAfter(after))) yield this.#intact(row);
  }

  /** Scans all of the table's pages in one call. */
  countRows(table: RowTable): number {
    return this.#reading(() => this.#environment.count(table, ALL_ROWS, this.#snapshot));
  }

  /**
   * Checks that no write of this commit was misdirected. Such a write leaves an extra row, or adds its row next to the
   * damaged one. `added` has the keys of the table's new rows, in order.
   */
  verifyWrites(table: "keys" | "tombstones", added: readonly Uint8Array[]): void {
    const found = this.#reading(() => this.#environment.rows(table));
    const expected = rowCounts(this.#mark)[table];
    if (found !== expected) this.#damaged(`it holds ${found} ${table} instead of ${expected}`);
    for (let at = 0; at < added.length;) {
      const first = at;
      // A single scan covers a run of adjacent new rows, and verifies the rows on both sides.
      const start = justBelow(added[at] as Uint8Array);
      for (const row of this.#rows(table, { start, end: ALL_ROWS.end })) {
        const order = compareBytes(this.#intact(row).key, added[at] ?? ALL_ROWS.end);
        if (order === 0) at++;
        else if (order > 0 || at > first) break;
      }
      this.#expectOrder(at > first);
    }
  }

  get(key: Uint8Array): KeyRecord | undefined {
    const rowKey = userKey(ROOT_GROUP, key);
    const record = this.#read("keys", rowKey);
    return record && this.references.resolve(rowKey, record);
  }

  head(key: Uint8Array): KeyHead | undefined {
    const rowKey = userKey(ROOT_GROUP, key);
    const record = this.#read("keys", rowKey);
    return record && this.references.head(rowKey, record);
  }

  valueBytes(key: Uint8Array): number {
    const rowKey = userKey(ROOT_GROUP, key);
    const record = this.#read("keys", rowKey);
    return record === undefined ? 0 : this.references.valueBytes(rowKey, record);
  }

  *valueSizes(start: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, number]> {
    const rowKeys = this.#environment.keys("keys", this.#within(start, end), this.#snapshot);
    for (const key of this.#guarded(() => rowKeys.map(readUserKey))) yield [key, this.valueBytes(key)];
  }

  *range(start: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, KeyRecord]> {
    for (const row of this.#rows("keys", this.#within(start, end))) {
      yield [readUserKey(row.key), this.references.resolve(row.key, row.value)];
    }
  }

  *heads(start: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, ListedHead]> {
    for (const row of this.#rows("keys", this.#within(start, end)))
      yield [readUserKey(row.key), this.references.head(row.key, row.value)];
  }

  /** Corruption can only shift the start or end of the count, so verify the rows at both ends. */
  countStored({ start, end }: KeyInterval, keysMax: number): StoredCount {
    const bounds = this.#within(start, end);
    const { revision } = this.#mark.machine;
    const [first] = this.#rows("keys", bounds);
    if (first === undefined) return { keys: 0, nextKey: undefined, revision };
    this.#intact(first);
    // LMDB steps over all rows of an offset, even past the end. A short probe first avoids that for most ranges.
    const [far] = this.#rowsIn("keys", bounds, Math.min(keysMax, SHORT_RANGE_KEYS));
    const [next] = far === undefined ? [] : this.#rowsIn("keys", bounds, keysMax);
    if (next !== undefined) return { keys: keysMax, nextKey: readUserKey(this.#intact(next).key), revision };
    const keys = this.#reading(() => this.#environment.count("keys", bounds, this.#snapshot));
    const [last = first, following] = this.#rowsIn("keys", { start: bounds.start }, keys - 1);
    this.#intact(last);
    this.#expectOrder(following === undefined || compareBytes(this.#intact(following).key, bounds.end) >= 0);
    return { keys, nextKey: undefined, revision };
  }

  replaced(key: Uint8Array): readonly KeyRecord[] {
    const rowKey = userKey(ROOT_GROUP, key);
    const record = this.#read("replaced", rowKey);
    return record === undefined ? [] : [this.references.resolve(rowKey, record)];
  }

  /** A key's sealed row in a new buffer, not verified. Undefined unless the row holds the value itself. */
  wholeKeyRow(rowKey: Uint8Array): Uint8Array | undefined {
    const record = this.#read("keys", rowKey);
    return record === undefined || isReference(record) ? undefined : newCopy(record);
  }

  tombstone(key: Uint8Array): number | undefined {
    if (this.#mark.counts.tombstones === 0) return undefined;
    const rowKey = userKey(ROOT_GROUP, key);
    const record = this.#read("tombstones", rowKey);
    return record && decodeCount(this.#open("tombstones", rowKey, record));
  }

  *tombstones(start: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, number]> {
    for (const { key, body } of this.bodies("tombstones", this.#within(start, end)))
      yield [readUserKey(key), decodeCount(body)];
  }

  *eventRows(from: number, part = 0): Generator<EventRow> {
    const bounds = { start: eventKey(ROOT_GROUP, from, part), end: ALL_ROWS.end };
    for (const { key, body } of this.bodies("events", bounds))
      yield {
        table: "events",
        revision: readRevision(key),
        part: readChunk(key),
        events: decodeEvents(body),
      };
  }

  peekEventRow(from: number, part: number): Uint8Array | undefined {
    const key = eventKey(ROOT_GROUP, from, part);
    const exact = this.#reading(() => this.#environment.peek("events", key, this.#snapshot));
    if (exact !== undefined) return this.#open("events", key, exact);
    const [next] = this.#rowsIn("events", { start: key });
    return next && this.#open("events", next.key, next.value);
  }

  *executed(): Generator<{ slot: Slot; records: readonly ExecutedRecord[] }> {
    for (const { key, body } of this.bodies("executed"))
      yield { slot: readSlot(key), records: decodeExecuted(body) };
  }

  *leases(): Generator<{ id: number; lease: Lease }> {
    for (const { key, body } of this.bodies("leases"))
      yield { id: readLeaseId(key), lease: decodeLease(body) };
  }

  *expiries(): Generator<{ key: Uint8Array; expiry: Expiry }> {
    for (const { key, body } of this.bodies("expiries"))
      yield { key: readUserKey(key), expiry: decodeExpiry(body) };
  }

  *principals(): Generator<{ id: string; principal: Principal }> {
    for (const { key, body } of this.bodies("principals"))
      yield { id: readPrincipalId(key), principal: decodePrincipal(body) };
  }

  *numbered(table: "audit" | "side"): Generator<{ id: number; body: Uint8Array }> {
    for (const { key, body } of this.bodies(table)) yield { id: readSlot(key), body };
  }

  /** The range of the rows whose user keys are in [start, end). */
  #within(start: Uint8Array, end: Uint8Array | undefined): RangeBounds {
    return {
      start: userKey(ROOT_GROUP, start),
      end: end === undefined ? ALL_ROWS.end : userKey(ROOT_GROUP, end),
    };
  }

  *bodies(table: RowTable, bounds = ALL_ROWS): Generator<{ key: Uint8Array; body: Uint8Array }> {
    for (const { key, value } of this.#rows(table, bounds))
      yield { key, body: this.#open(table, key, value) };
  }

  /** The caller must verify the returned rows. */
  *#rows(table: RowTable, { start, end }: RangeBounds): Generator<Row> {
    let last = this.#keyUpTo(table, start);
    // A row at or above `start` must be the first of the range.
    let isDue = last !== undefined && compareBytes(last, start) >= 0;
    for (const row of this.#rowsIn(table, { start })) {
      const order = last === undefined ? -1 : compareBytes(last, row.key);
      this.#expectOrder((isDue ? order === 0 : order < 0) && compareBytes(start, row.key) <= 0);
      if (compareBytes(row.key, end) >= 0) return void this.#intact(row);
      last = row.key;
      isDue = false;
      yield row;
    }
    this.#expectOrder(!isDue);
  }

  #rowsIn(table: RowTable, bounds: Partial<RangeBounds>, offset = 0): Generator<Row> {
    return this.#guarded(() => this.#environment.range(table, bounds, this.#snapshot, offset));
  }

  *#guarded<Item>(items: () => Iterable<Item>): Generator<Item> {
    try {
      // Errors thrown in the caller's loop are not caught here; they only close the range.
      yield* items();
    } catch (error) {
      this.#damaged("it cannot be read", error);
    }
  }

  /** The next read overwrites the result. */
  #read(table: RowTable, key: Uint8Array): Uint8Array | undefined {
    if (isInGap(key, this.#gaps.get(table))) return undefined;
    const record = this.#reading(() => this.#environment.peek(table, key, this.#snapshot));
    if (record !== undefined) return record;
    const [next] = this.#rowsIn(table, { start: key });
    const gap = { after: this.#keyUpTo(table, key), before: next && this.#intact(next).key };
    this.#expectOrder(isInGap(key, gap));
    this.#gaps.set(table, gap);
    return undefined;
  }

  #keyUpTo(table: RowTable, key: Uint8Array): Uint8Array | undefined {
    const row = this.#reading(() => this.#environment.rowUpTo(table, key, this.#snapshot));
    return row && this.#intact(row).key;
  }

  #intact(row: Row): Row {
    return isIntact(this.#crypto, row.key, row.value) ? row : this.#damaged("a record failed verification");
  }

  #expectOrder(isOrdered: boolean): void {
    if (!isOrdered) this.#damaged("its keys are out of order");
  }

  #open(table: RowTable, key: Uint8Array, record: Uint8Array): Uint8Array {
    const body = openRecord(this.#crypto, RECORD_TYPES[table], key, record);
    return body ?? this.#damaged("a record failed verification");
  }

  #reading<Result>(read: () => Result): Result {
    try {
      return read();
    } catch (error) {
      return this.#damaged("it cannot be read", error);
    }
  }
}

/** The range of rows after a key, or of all rows if no key is given. */
export function rowsAfter(key: Uint8Array | undefined): RangeBounds {
  return key === undefined ? ALL_ROWS : { start: concatBytes([key, new Uint8Array(1)]), end: ALL_ROWS.end };
}

/** Returns a slightly smaller key, with few keys in between. */
function justBelow(key: Uint8Array): Uint8Array {
  const [stem, last = 0] = [key.subarray(0, -1), key.at(-1)];
  return last === 0 ? stem : concatBytes([stem, Uint8Array.of(last - 1, 0xff, 0xff, 0xff, 0xff)]);
}

function isInGap(key: Uint8Array, gap: Gap | undefined): boolean {
  if (gap === undefined) return false;
  const { after, before } = gap;
  return (
    (after === undefined || compareBytes(after, key) < 0) &&
    (before === undefined || compareBytes(key, before) < 0)
  );
}
