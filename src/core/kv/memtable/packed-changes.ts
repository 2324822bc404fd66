import { assert, present } from "../../base/assert.ts";
import { FieldReader, FieldWriter } from "../../base/layout.ts";
import { type ChangeRecord, touchedKey } from "../history/change-record.ts";
import {
  countPut,
  EMPTY_ROW_BYTES,
  eventRowBytes,
  fastChangeBytes,
  hasEventKey,
  writeEvent,
  writeFastChange,
  writeRowHead,
} from "../history/event-layout.ts";
import type { FastChange, FastPut } from "../history/fast-puts.ts";
import type { KeyHead, KeyInterval, KeyRecord } from "../key-record.ts";
import { keyHash, keyText, textBytes } from "../key-text.ts";
import { SortedList } from "../sorted-list.ts";
import type { EventRow, KeyRow } from "../state.ts";
import { KeyHeads, SHORT_KEY_BYTES_MAX } from "./key-heads.ts";
import { KeyIndex, NOWHERE, type NumberedKeys } from "./key-index.ts";
import {
  BLOCK_BYTES_MAX,
  blockAt,
  type ChangeBlocks,
  PackedKeyRow,
  type Position,
  type RowPlaces,
} from "./packed-rows.ts";
import { takeBlock } from "./spare-blocks.ts";

/** Initial block size. Blocks grow, so an idle node uses little memory and a busy node allocates rarely. */
const BLOCK_BYTES_MIN = 8 * 1024;

/** Allocations of at least this size use a spare block. */
const NEARLY_FULL_BYTES = (BLOCK_BYTES_MAX * 7) / 8;

/** Approximate memory overhead of a row position, or of an index entry excluding its key. */
const ENTRY_BYTES = 80;

const NO_BLOCK = new DataView(new ArrayBuffer(0));

/**
 * Consecutive key changes, packed into blocks in their on-disk format, with an index of each key's latest change. A
 * change stays in memory for seconds. Storing them as objects made the garbage collector copy each one twice and mark
 * it repeatedly, which took 20% of a busy node's CPU time.
 *
 * Reads return copies, because the blocks are reused.
 */
export class PackedChanges implements ChangeBlocks, NumberedKeys {
  readonly blocks: Uint8Array[] = [];
  readonly rows: RowPlaces = { revisions: [], parts: [], positions: [], lengths: [] };
  readonly keys: Position[] = [];
  readonly arrived: Position[] = [];
  /** The last of those positions for each key. */
  readonly #arrivals = new Map<string, Position>();
  readonly #readers: FieldReader[] = [];
  readonly #index: KeyIndex = new KeyIndex(this);
  readonly #heads = new KeyHeads();
  /** Built lazily on the first range read, which most generations never see. */
  #order: SortedList<string> | undefined;
  #writer: FieldWriter | undefined;
  /** A view of the last block. */
  #view: DataView = NO_BLOCK;
  #firstRevision: number | undefined;
  #bytes = 0;

  /** Undefined before the first change. */
  get firstRevision(): number | undefined {
    return this.#firstRevision;
  }

  /** Approximate memory usage. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The part of `bytes` that is allocated for later changes. */
  get unfilledBytes(): number {
    return this.#writer === undefined ? 0 : this.#writer.memory.length - this.#writer.length;
  }

  /** Copies the changes, so the caller may reuse its buffers. */
  add(row: EventRow): void {
    const { events } = row;
    const writer = this.#writerFor(eventRowBytes(events));
    const start = this.#position(writer);
    writeRowHead(writer, events);
    for (const event of events) {
      assert(writer.length < BLOCK_BYTES_MAX, "a large change has a row of its own");
      const position = this.#position(writer);
      writeEvent(writer, event);
      if (touchedKey(event) === undefined) this.#note(event, position);
    }
    this.#addRow(row.revision, row.part, start, this.#position(writer) - start);
    this.#firstRevision ??= events[0]?.revision;
  }

  /** Begins a row for `append`, whose changes will take at most `capacityBytes`. */
  beginRow(part: number, capacityBytes: number): void {
    const writer = this.#writerFor(EMPTY_ROW_BYTES + capacityBytes);
    this.#addRow(0, part, this.#position(writer), EMPTY_ROW_BYTES);
    writeRowHead(writer, []);
  }

  /** Appends a change from the batch `source` to the last row. Pass its position to `point` next. */
  append(source: DataView, change: FastChange, value: Uint8Array): Position {
    const writer = present(this.#writer, "a row is begun before its changes");
    const { revisions, positions, lengths } = this.rows;
    const row = revisions.length - 1;
    const bytes = fastChangeBytes(change.put, change.wallMs);
    const position = this.#position(writer);
    const offset = writer.length;
    // This throws on block overflow, so the writer never reallocates.
    writer.memory.set(value, offset + bytes - value.length);
    writeFastChange(this.#view, offset, source, change);
    writer.skip(bytes);
    countPut(this.#view, (positions[row] as Position) % BLOCK_BYTES_MAX);
    revisions[row] = change.modRevision;
    lengths[row] = (lengths[row] as number) + bytes;
    this.#firstRevision ??= change.modRevision;
    return position;
  }

  /** Copies a key that is moving in or out with its shard. It is indexed, but has no history row. */
  addMoved({ key, record: last, arrived: record = last }: KeyRow): void {
    const event = { key, revision: record?.modRevision ?? 0, record, previousRevision: 0 };
    const writer = this.#writerFor(eventRowBytes([event]));
    const position = this.#position(writer);
    writeEvent(writer, event);
    this.#note(event, position);
    if (record === undefined) return;
    this.arrived.push(position);
    this.#arrivals.set(keyText(key), position);
    this.#bytes += ENTRY_BYTES + key.length;
  }

  /** The key's record as received in a shard move, if any. */
  arrivedRecord(key: Uint8Array): KeyRecord | undefined {
    const position = this.#arrivals.size === 0 ? undefined : this.#arrivals.get(keyText(key));
    return position === undefined ? undefined : new PackedKeyRow(this.#readers, position).record;
  }

  /** Returns a key's row, or undefined if the key has no change here. */
  get(key: Uint8Array, hash = keyHash(key)): PackedKeyRow | undefined {
    const number = this.numberOf(key, hash);
    return number === NOWHERE ? undefined : this.#keyRow(number);
  }

  /** Returns NOWHERE if the key has no change here. */
  numberOf(key: Uint8Array, hash: number): number {
    return this.#index.numberOf(key, hash);
  }

  /** Like `numberOf`, but does not allocate a view. False negatives are possible, so a miss requires a full lookup. */
  findInPlace(source: DataView, { keyStart, keyEnd }: FastPut, hash: number): number {
    const number = this.#index.guess(hash);
    return number !== NOWHERE && this.#heads.hasKeyWithin(number, source, keyStart, keyEnd)
      ? number
      : NOWHERE;
  }

  /** Undefined for a deleted key. */
  headOf(number: number): KeyHead | undefined {
    return this.#heads.get(number);
  }

  /** Yields the key rows in an interval, in key order. */
  *within({ start, end }: KeyInterval): Iterable<PackedKeyRow> {
    const endText = end && keyText(end);
    for (const text of this.keepOrder().from(keyText(start))) {
      if (endText !== undefined && text >= endText) return;
      yield this.get(textBytes(text)) as PackedKeyRow;
    }
  }

  /** Starts maintaining key order for range reads. */
  keepOrder(): SortedList<string> {
    if (this.#order !== undefined) return this.#order;
    this.#order = new SortedList<string>((left, right) => left < right);
    for (let number = 0; number < this.keys.length; number++) this.#order.set(keyText(this.keyOf(number)));
    return this.#order;
  }

  keyOf(number: number): Uint8Array {
    return this.#keyRow(number).key;
  }

  hasKey(number: number, key: Uint8Array): boolean {
    if (key.length <= SHORT_KEY_BYTES_MAX) return this.#heads.hasKey(number, key);
    const position = this.keys[number] as Position;
    return hasEventKey(blockAt(this.#readers, position).seek(position % BLOCK_BYTES_MAX), key);
  }

  /** Returns the key's number, adding the key if it is new. The position refers to one of its changes. */
  enter(key: Uint8Array, hash: number, position: Position): number {
    const known = this.#index.numberOf(key, hash);
    if (known !== NOWHERE) return known;
    const number = this.keys.push(position) - 1;
    this.#heads.add(number, key);
    this.#index.add(hash);
    this.#order?.set(keyText(key));
    this.#bytes += ENTRY_BYTES + key.length;
    return number;
  }

  /** Marks the change at this position as its key's latest. A missing head means a delete. */
  point(number: number, position: Position, head: KeyHead | undefined): void {
    this.keys[number] = position;
    this.#heads.set(number, head);
  }

  #note({ key, record }: ChangeRecord, position: Position): void {
    this.point(this.enter(key, keyHash(key), position), position, record);
  }

  #addRow(revision: number, part: number, position: Position, length: number): void {
    this.rows.revisions.push(revision);
    this.rows.parts.push(part);
    this.rows.positions.push(position);
    this.rows.lengths.push(length);
    this.#bytes += ENTRY_BYTES;
  }

  /** The write position in the last block. */
  #position(writer: FieldWriter): Position {
    return (this.blocks.length - 1) * BLOCK_BYTES_MAX + writer.length;
  }

  #keyRow(number: number): PackedKeyRow {
    return new PackedKeyRow(this.#readers, this.keys[number] as Position);
  }

  #writerFor(rowBytes: number): FieldWriter {
    const last = this.#writer;
    if (last !== undefined && last.length + rowBytes <= last.memory.length) return last;
    const usualBytes = Math.min(BLOCK_BYTES_MIN + this.#bytes, BLOCK_BYTES_MAX);
    // The size is a multiple of the row's length, so that rows of equal length fill the block exactly.
    const bytes = Math.max(1, Math.floor(usualBytes / rowBytes)) * rowBytes;
    const isSpareSized = usualBytes === BLOCK_BYTES_MAX && bytes >= NEARLY_FULL_BYTES && bytes <= usualBytes;
    const writer = new FieldWriter(isSpareSized ? takeBlock() : bytes);
    const { buffer, byteOffset, length } = writer.memory;
    this.#writer = writer;
    this.#view = new DataView(buffer, byteOffset, length);
    this.blocks.push(writer.memory);
    this.#readers.push(new FieldReader(writer.memory));
    this.#bytes += writer.memory.length;
    return writer;
  }
}
