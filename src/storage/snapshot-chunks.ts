import { assert } from "../base/assert.ts";
import { concatBytes } from "../base/bytes.ts";
import { GROUP_ZERO, type Slot } from "../base/ids.ts";
import { LayoutError, putU32 } from "../base/layout.ts";
import type { Crypto } from "../base/seams.ts";
import type { RowOperation } from "./lmdb-environment.ts";
import { makeRecord, openRecord, RECORD_TYPE } from "./record.ts";
import { ROW_TABLES, type RowTable, slotKey } from "./schema.ts";

/**
 * A snapshot is one stream of rows, cut into chunks of this many bytes; the last one may be shorter. A row
 * may continue in the next chunk, so that a chunk always fits a message, however large a row is.
 */
export const CHUNK_BYTES = 256 * 1024;

/**
 * A row in the stream:
 *
 *   0  table, index in ROW_TABLES
 *   1  1: its record follows the key; 0: the row is gone
 *   2  bytes of the key, u16
 *   4  bytes of the record, u32
 *   8  key and record as they stand in the state's table
 *
 * When two rows have the same key, the later one counts.
 */
const HEADER_BYTES = 8;
/** More than the rows of any one slot can have. */
const RECORD_BYTES_MAX = 64 * 1024 * 1024;

/** A row of a table. When it is to be written, an undefined value removes it. */
export interface StoredRow {
  readonly table: RowTable;
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** The key of a chunk in its snapshot. Byte order is the order of the chunks. */
export function chunkKey(index: number): Uint8Array {
  return slotKey(GROUP_ZERO, index as Slot);
}

/** A chunk with its checksum, as it is stored and sent. */
export function sealChunk(crypto: Crypto, index: number, content: Uint8Array): Uint8Array {
  return makeRecord(crypto, RECORD_TYPE.snapshotChunk, chunkKey(index), content);
}

/** Returns the content as a view, or undefined when this is not chunk `index` as it was sealed. */
export function openChunk(crypto: Crypto, index: number, chunk: Uint8Array): Uint8Array | undefined {
  const content = openRecord(crypto, RECORD_TYPE.snapshotChunk, chunkKey(index), chunk);
  return content === undefined || content.length === 0 || content.length > CHUNK_BYTES ? undefined : content;
}

/** The running hash over chunks in their order. */
export class ChunkChain {
  readonly #crypto: Pick<Crypto, "sha256">;
  hash: Uint8Array = new Uint8Array(32);

  constructor(crypto: Pick<Crypto, "sha256">) {
    this.#crypto = crypto;
  }

  add(content: Uint8Array): void {
    this.hash = this.#crypto.sha256(concatBytes([this.hash, this.#crypto.sha256(content)]));
  }
}

/** Rows as a part of the stream, in a buffer of its own. */
export function streamOf(rows: readonly RowOperation[]): Uint8Array<ArrayBuffer> {
  const stream = new Uint8Array(
    rows.reduce((sum, { key, value }) => sum + HEADER_BYTES + key.length + (value?.length ?? 0), 0),
  );
  let at = 0;
  for (const { table, key, value } of rows) {
    const index = ROW_TABLES.indexOf(table as RowTable);
    assert(index >= 0, "I18: a snapshot has rows of the state's tables");
    putU32(stream, at, (index << 24) | (value === undefined ? 0 : 1 << 16) | key.length);
    putU32(stream, at + 4, value?.length ?? 0);
    stream.set(key, at + HEADER_BYTES);
    at += HEADER_BYTES + key.length;
    if (value !== undefined) stream.set(value, at);
    at += value?.length ?? 0;
  }
  return stream;
}

/** Cuts a stream of rows into chunks. */
export class ChunkCutter {
  readonly #chain: ChunkChain;
  /** Contents of full chunks that `take` has not returned yet. */
  #full: Uint8Array[] = [];

  #open = new Uint8Array(CHUNK_BYTES);
  #length = 0;
  #count = 0;
  #bytes = 0;

  constructor(crypto: Pick<Crypto, "sha256">) {
    this.#chain = new ChunkChain(crypto);
  }

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Number of full chunks that `take` has not returned yet. */
  get waiting(): number {
    return this.#full.length;
  }

  get chain(): Uint8Array {
    return this.#chain.hash;
  }

  /** Copies a result of `streamOf`. */
  add(bytes: Uint8Array): void {
    let from = 0;
    while (from < bytes.length) {
      const count = Math.min(bytes.length - from, CHUNK_BYTES - this.#length);
      this.#open.set(count === bytes.length ? bytes : bytes.subarray(from, from + count), this.#length);
      this.#length += count;
      from += count;
      if (this.#length === CHUNK_BYTES) this.#close();
    }
  }

  /** Call after the last row. */
  end(): void {
    if (this.#length > 0) this.#close();
  }

  /** The full chunks, and the index of the first one. They belong to the caller. */
  take(): { readonly first: number; readonly contents: readonly Uint8Array[] } {
    const contents = this.#full;
    this.#full = [];
    return { first: this.#count - contents.length, contents };
  }

  #close(): void {
    const content = this.#open.subarray(0, this.#length);
    this.#chain.add(content);
    this.#full.push(content);
    this.#count++;
    this.#bytes += this.#length;
    this.#open = new Uint8Array(CHUNK_BYTES);
    this.#length = 0;
  }
}

/** Finds the rows in the contents of chunks. */
export class RowJoiner {
  /** The beginning of a row that continues in the next chunk. */
  #rest: Uint8Array = new Uint8Array(0);

  /** The rows that end in this chunk, each in new memory. Throws LayoutError. */
  add(content: Uint8Array): StoredRow[] {
    const bytes = this.#rest.length === 0 ? content : concatBytes([this.#rest, content]);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const rows: StoredRow[] = [];
    let at = 0;
    while (bytes.length - at >= HEADER_BYTES) {
      const keyBytes = view.getUint16(at + 2);
      const recordBytes = view.getUint32(at + 4);
      if (recordBytes > RECORD_BYTES_MAX) throw new LayoutError("a row of a snapshot is too large");
      const keyAt = at + HEADER_BYTES;
      const end = keyAt + keyBytes + recordBytes;
      if (end > bytes.length) break;
      const table = ROW_TABLES[view.getUint8(at)];
      if (table === undefined) throw new LayoutError("a row of a snapshot belongs to an unknown table");
      const value = view.getUint8(at + 1) === 0 ? undefined : bytes.slice(keyAt + keyBytes, end);
      rows.push({ table, key: bytes.slice(keyAt, keyAt + keyBytes), value });
      at = end;
    }
    this.#rest = bytes.slice(at);
    return rows;
  }

  /** Throws LayoutError when the last row is incomplete. */
  end(): void {
    if (this.#rest.length > 0) throw new LayoutError("the last row of a snapshot is cut off");
  }
}
