import { assert, unreachable } from "../../base/assert.ts";
import { compareBytes, copyBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import type { Slot } from "../../base/ids.ts";
import { FLUSH_BYTES_MAX, FLUSH_ROWS_MAX } from "../../base/limits.ts";
import { SerialMap } from "../../base/serial-map.ts";
import type { KeyInterval } from "../key-record.ts";
import { keyHash, keyText } from "../key-text.ts";
import type { MustPause, Pausable } from "../pausable.ts";
import { resultBytes } from "../result-memory.ts";
import type { Row, SlotEffects } from "../slot-effects.ts";
import type { MachineMeta, TombstoneRow } from "../state.ts";
import type { FlushBatch } from "./flush-batch.ts";
import { NOWHERE } from "./key-index.ts";
import { PackedChanges } from "./packed-changes.ts";

/** Deletes from smaller slots are cheap for a range scan to skip. */
const LARGE_SLOT_ROWS = 5_000;

interface DeletedSpan {
  low: Uint8Array;
  high: Uint8Array;
  count: number;
}

/** Approximate memory overhead of a slot, excluding its rows. */
const SLOT_BYTES = 300;

/** Approximate memory overhead of a row excluding its key, and of an executed command excluding its result. */
const ROW_BYTES = 200;
const EXECUTED_BYTES = 250;

type ExecutedRow = Extract<Row, { table: "executed" }>;

/**
 * The merged effects of consecutive slots, with the latest version of each row. Slots are merged as they are applied,
 * so a frequently overwritten row is written to disk only once.
 */
export class Generation {
  readonly from: Slot;
  readonly changes = new PackedChanges();
  readonly #executed = new SerialMap<{ readonly row: ExecutedRow; readonly bytes: number }>();
  readonly #leases = new Map<number, Row>();
  readonly #expiries = new Map<string, Row>();
  readonly #principals = new Map<string, Row>();
  readonly #audit = new Map<number, Row>();
  readonly #side = new Map<number, Row>();
  /** The revision of each tombstone, by its key's number in `changes`. A large delete has many, and rows would take far more memory. */
  readonly #tombstones = new Map<number, number | undefined>();
  /** For each slot that deleted many keys: the count, and the lowest and highest key. */
  readonly #largeDeletes: DeletedSpan[] = [];
  #watermark: Slot;
  #meta: MachineMeta | undefined;
  #bytes = 0;

  constructor(from: Slot) {
    this.from = from;
    this.#watermark = from;
  }

  /** Exclusive upper bound of the slots. */
  get watermark(): Slot {
    return this.#watermark;
  }

  /** A key's tombstone row; undefined when these slots did not change it. */
  tombstone(key: Uint8Array): TombstoneRow | undefined {
    const number = this.#tombstones.size === 0 ? NOWHERE : this.changes.numberOf(key, keyHash(key));
    if (!this.#tombstones.has(number)) return undefined;
    return { table: "tombstones", key, revision: this.#tombstones.get(number) };
  }

  /** Upper bound on the keys in the interval removed by these slots' large deletes. */
  deletesIn({ start, end }: KeyInterval): number {
    let sum = 0;
    for (const { low, high, count } of this.#largeDeletes)
      if (compareBytes(start, high) <= 0 && (end === undefined || compareBytes(low, end) < 0)) sum += count;
    return sum;
  }

  /** Approximate memory usage. */
  get bytes(): number {
    return this.#bytes + this.changes.bytes;
  }

  /** Whether the generation is full. Slots are never split, so it may exceed its limits. */
  get isFull(): boolean {
    const { keys, rows } = this.changes;
    const others =
      this.#executed.size +
      this.#leases.size +
      this.#expiries.size +
      this.#principals.size +
      this.#audit.size +
      this.#side.size;
    // History rows are appended, which is cheaper than random writes, so they are counted separately.
    const isLong = keys.length + others > FLUSH_ROWS_MAX || rows.revisions.length > FLUSH_ROWS_MAX;
    return isLong || this.bytes > FLUSH_BYTES_MAX;
  }

  /** Does not retain the batch's memory. */
  *adding(effects: SlotEffects, mustPause: MustPause): Pausable<void> {
    assert(effects.slot === this.#watermark, "I14: a generation holds consecutive slots");
    this.#watermark = (effects.slot + 1) as Slot;
    this.#meta = effects.meta;
    this.#bytes += SLOT_BYTES;
    // Otherwise the first range read would have to collect all keys of a large slot at once.
    if (effects.rows.length > FLUSH_ROWS_MAX) this.changes.keepOrder();
    const deleted =
      effects.rows.length > LARGE_SLOT_ROWS ? { low: EMPTY_BYTES, high: EMPTY_BYTES, count: 0 } : undefined;
    for (const row of effects.rows) {
      this.#addRow(row);
      if (deleted !== undefined && row.table === "tombstones") widen(deleted, row.key);
      if (mustPause()) yield;
    }
    if (deleted !== undefined)
      this.#largeDeletes.push({ ...deleted, low: copyBytes(deleted.low), high: copyBytes(deleted.high) });
  }

  flushBatch(): FlushBatch {
    const meta = this.#meta;
    assert(meta !== undefined, "I14: a flush holds at least one slot");
    const rows: Row[] = this.#executed.values().map(({ row }) => row);
    for (const table of [this.#leases, this.#expiries, this.#principals, this.#audit, this.#side])
      for (const row of table.values()) rows.push(row);
    this.#appendTombstoneRows(rows, meta.compacted);

    return { from: this.from, watermark: this.#watermark, rows, changes: this.changes, meta };
  }

  /** An already compacted tombstone becomes a removal. */
  #appendTombstoneRows(rows: Row[], compacted: number): void {
    for (const [number, revision] of this.#tombstones) {
      const isForgotten = revision !== undefined && revision <= compacted;
      rows.push({
        table: "tombstones",
        key: this.changes.keyOf(number),
        revision: isForgotten ? undefined : revision,
      });
    }
  }

  #addRow(row: Row): void {
    switch (row.table) {
      case "keys":
        // Other key rows are derived from the key's last change in the slot.
        if (row.isMoved) this.changes.addMoved(row);
        return;
      case "events":
        return this.changes.add(row);
      case "executed":
        return this.#addExecuted(row);
      case "leases":
        return this.#set(this.#leases, row.id, row);
      case "expiries":
        return this.#set(this.#expiries, keyText(row.key), row);
      case "principals":
        return this.#set(this.#principals, row.id, row);
      case "audit":
      case "side":
        this.#bytes += row.body?.length ?? 0;
        return this.#set(row.table === "audit" ? this.#audit : this.#side, row.id, row);
      case "tombstones":
        return this.#addTombstone(row);
      default:
        unreachable(row);
    }
  }

  #addTombstone({ key, revision }: TombstoneRow): void {
    const number = this.changes.numberOf(key, keyHash(key));
    assert(number !== NOWHERE, "a tombstone follows the change of its key");
    this.#tombstones.set(number, revision);
    this.#bytes += ROW_BYTES + key.length;
  }

  #set<Id, Kept extends Row>(table: Map<Id, Kept>, id: Id, row: Kept): void {
    table.set(id, row);
    this.#bytes += ROW_BYTES + ("key" in row ? row.key.length : 0);
  }

  #addExecuted(row: ExecutedRow): void {
    const written = this.#executed.get(row.slot);
    if (written === undefined) {
      const bytes = executedBytes(row);
      this.#executed.set(row.slot, { row, bytes });
      this.#bytes += bytes;
      return;
    }
    assert(row.records === undefined, "I14: a slot is executed once");
    // The row was written and dropped within this generation, so it never needs to reach the disk.
    this.#executed.delete(row.slot);
    this.#bytes -= written.bytes;
  }
}

function executedBytes({ records = [] }: ExecutedRow): number {
  let bytes = ROW_BYTES;
  for (const { outcome } of records)
    bytes += EXECUTED_BYTES + (outcome.kind === "result" ? resultBytes(outcome.result) : 0);
  return bytes;
}

function widen(span: DeletedSpan, key: Uint8Array): void {
  if (span.count++ === 0 || compareBytes(key, span.low) < 0) span.low = key;
  if (compareBytes(key, span.high) > 0) span.high = key;
}
