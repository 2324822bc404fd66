import { assert } from "../base/assert.ts";
import { FieldReader, FieldWriter } from "../base/layout.ts";
import type { KeyEvent } from "./event.ts";
import { touchedKey } from "./event.ts";
import {
  decodeEvents,
  eventRowBytes,
  hasEventKey,
  ROW_HEADER_BYTES,
  readEventHead,
  readEventKey,
  readEventRecord,
  writeEvent,
  writeRowHead,
} from "./event-layout.ts";
import { type ItemKeys, KeyIndex, keyHash } from "./key-index.ts";
import type { KeyHead, KeyInterval, KeyRecord } from "./key-record.ts";
import { keyText, textBytes } from "./key-text.ts";
import { SortedKeys } from "./sorted-keys.ts";
import type { EventRow, KeyRow } from "./state.ts";

/** Blocks grow between these sizes, so that a quiet node needs little memory and a busy one few allocations. */
const BLOCK_BYTES_MIN = 8 * 1024;
const BLOCK_BYTES_MAX = 128 * 1024;
/** The heap memory of a row's object, or of an entry in the index without its key, roughly. */
const ENTRY_BYTES = 80;

/**
 * The place of a change: its block's number times BLOCK_BYTES_MAX, plus its offset. A block that is larger holds
 * only one change.
 */
type Position = number;

/**
 * Consecutive changes of keys, packed into blocks in the layout that they have on disk, and an index of each key's
 * last change. A change stays in memory for seconds. As objects, the garbage collector would copy each change twice
 * and then mark it again and again, which took a fifth of a busy node's processor time.
 */
export class PackedChanges implements ItemKeys<Position> {
  readonly #blocks: FieldReader[] = [];
  readonly #rows: EventRow[] = [];
  readonly #index: KeyIndex<Position> = new KeyIndex(this);
  /** Made for the first range: most generations never see one. */
  #order: SortedKeys | undefined;
  #writer: FieldWriter | undefined;
  #firstRevision: number | undefined;
  #bytes = 0;

  /** Ascending. */
  get rows(): readonly EventRow[] {
    return this.#rows;
  }

  /** Undefined before the first change. */
  get firstRevision(): number | undefined {
    return this.#firstRevision;
  }

  /** The number of different keys. */
  get keyCount(): number {
    return this.#index.items.length;
  }

  /** The memory in use, roughly. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Copies the changes, so the caller's memory is free afterwards. */
  add(row: EventRow): void {
    const { events } = row;
    const writer = this.#writerFor(eventRowBytes(events));
    const start = writer.length;
    const block = (this.#blocks.length - 1) * BLOCK_BYTES_MAX;
    writeRowHead(writer, events);
    for (const event of events) {
      assert(writer.length < BLOCK_BYTES_MAX, "a large change has a row of its own");
      const position = block + writer.length;
      writeEvent(writer, event);
      if (touchedKey(event) === undefined) this.#point(event.key, position);
    }
    this.#rows.push(new PackedEventRow(row, writer.memory, start, writer.length));
    this.#firstRevision ??= events[0]?.revision;
    this.#bytes += ENTRY_BYTES;
  }

  /** Copies a key that comes or leaves with its shard. It is in the index, but in no row of changes. */
  addMoved({ key, record }: KeyRow): void {
    const event = { key, revision: record?.modRevision ?? 0, record, previousRevision: 0 };
    const writer = this.#writerFor(eventRowBytes([event]));
    const position = (this.#blocks.length - 1) * BLOCK_BYTES_MAX + writer.length;
    writeEvent(writer, event);
    this.#point(key, position);
  }

  /** The row of a key; undefined when none of the changes is of this key. */
  get(key: Uint8Array, hash = keyHash(key)): PackedKeyRow | undefined {
    const position = this.#index.get(key, hash);
    return position === undefined ? undefined : this.#keyRow(position);
  }

  /** The rows of all keys, in the order of their first changes. */
  keyRows(): KeyRow[] {
    return this.#index.items.map((position) => this.#keyRow(position));
  }

  /** The rows of the keys in an interval, ascending. */
  *within({ start, end }: KeyInterval): Iterable<KeyRow> {
    if (this.#order === undefined) {
      this.#order = new SortedKeys(() => true);
      for (const position of this.#index.items) this.#order.add(keyText(this.keyOf(position)));
    }
    const endText = end && keyText(end);
    for (const text of this.#order.from(keyText(start))) {
      if (endText !== undefined && text >= endText) return;
      yield this.get(textBytes(text)) as KeyRow;
    }
  }

  keyOf(position: Position): Uint8Array {
    return this.#keyRow(position).key;
  }

  hasKey(position: Position, key: Uint8Array): boolean {
    return hasEventKey(this.#blockOf(position).seek(position % BLOCK_BYTES_MAX), key);
  }

  #point(key: Uint8Array, position: Position): void {
    if (!this.#index.set(key, keyHash(key), position)) return;
    this.#order?.add(keyText(key));
    this.#bytes += ENTRY_BYTES + key.length;
  }

  #keyRow(position: Position): PackedKeyRow {
    return new PackedKeyRow(this.#blockOf(position), position % BLOCK_BYTES_MAX);
  }

  #blockOf(position: Position): FieldReader {
    return this.#blocks[Math.floor(position / BLOCK_BYTES_MAX)] as FieldReader;
  }

  #writerFor(rowBytes: number): FieldWriter {
    const last = this.#writer;
    if (last !== undefined && last.length + rowBytes <= last.memory.length) return last;
    const usualBytes = Math.min(BLOCK_BYTES_MIN + this.#bytes, BLOCK_BYTES_MAX);
    // A multiple of the row's length wastes nothing when all rows are alike.
    const writer = new FieldWriter(Math.max(1, Math.floor(usualBytes / rowBytes)) * rowBytes);
    this.#writer = writer;
    this.#blocks.push(new FieldReader(writer.memory));
    this.#bytes += writer.memory.length;
    return writer;
  }
}

/** A row of changes that is decoded only when it is read. */
class PackedEventRow implements EventRow {
  readonly table = "events";
  readonly revision: number;
  readonly part: number;
  readonly #block: Uint8Array;
  readonly #start: number;
  readonly #end: number;

  constructor({ revision, part }: EventRow, block: Uint8Array, start: number, end: number) {
    this.revision = revision;
    this.part = part;
    this.#block = block;
    this.#start = start;
    this.#end = end;
  }

  get encoded(): Uint8Array {
    return this.#block.subarray(this.#start, this.#end);
  }

  get events(): readonly KeyEvent[] {
    return decodeEvents(this.#block.subarray(this.#start + ROW_HEADER_BYTES, this.#end));
  }
}

/** A key's row, read in place from its last change. */
export class PackedKeyRow implements KeyRow {
  readonly table = "keys";
  readonly #block: FieldReader;
  readonly #offset: number;

  constructor(block: FieldReader, offset: number) {
    this.#block = block;
    this.#offset = offset;
  }

  get key(): Uint8Array {
    return readEventKey(this.#block.seek(this.#offset));
  }

  get head(): KeyHead | undefined {
    return readEventHead(this.#block.seek(this.#offset));
  }

  get record(): KeyRecord | undefined {
    return readEventRecord(this.#block.seek(this.#offset));
  }
}
