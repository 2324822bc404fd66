import { assert, present } from "../../../core/base/assert.ts";
import { concatBytes, EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import { getU32, LayoutError, putU32 } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { CHUNK_BYTES } from "../snapshot.ts";
import type { RowOperation } from "./record.ts";
import { openRecord, RECORD_HEADER_BYTES, RECORD_TYPE, sealRecord } from "./record.ts";
import { ROW_TABLES, type RowTable, slotKey } from "./schema.ts";

/**
 * A row in the stream:
 *
 *   0  table, index in ROW_TABLES
 *   1  0: the row is gone; 1: its record follows the key; 2: the same with `holdsKey`
 *   2  bytes of the key, u16
 *   4  bytes of the record, u32
 *   8  key and record as they stand in the state's table
 *
 * If two rows have the same key, the later one wins.
 */
const HEADER_BYTES = 8;
const [GONE, PRESENT, HOLDS_KEY] = [0, 1, 2];
/** Exceeds the size of any single slot's rows. */
const RECORD_BYTES_MAX = 64 * 1024 * 1024;

/** A table row. Writing an undefined value deletes the row. */
export interface StoredRow {
  readonly table: RowTable;
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  /** In a snapshot: this change row also stands for the row of its first change's key (`shared-values.ts`). */
  readonly holdsKey?: boolean;
}

export type StreamRow = RowOperation & Pick<StoredRow, "holdsKey">;

/** The key of a chunk in its snapshot. Keys sort in chunk order. */
export function chunkKey(index: number): Uint8Array {
  return slotKey(ROOT_GROUP, index as Slot);
}

/** Returns a view of the contents, or undefined if the data fails verification as chunk `index`. */
export function openChunk(crypto: Crypto, index: number, chunk: Uint8Array): Uint8Array | undefined {
  const content = openRecord(crypto, RECORD_TYPE.snapshotChunk, chunkKey(index), chunk);
  return content === undefined || content.length === 0 || content.length > CHUNK_BYTES ? undefined : content;
}

/** The running hash over chunks in order. */
export class ChunkChain {
  readonly #crypto: Pick<Crypto, "sha256">;
  hash: Uint8Array;

  constructor(crypto: Pick<Crypto, "sha256">, hash = STREAM_START.chain) {
    this.hash = hash;
    this.#crypto = crypto;
  }

  add(content: Uint8Array): void {
    this.hash = this.#crypto.sha256(concatBytes([this.hash, this.#crypto.sha256(content)]));
  }
}

/** Encodes rows as a stream segment in a new buffer. */
export function streamOf(rows: readonly StreamRow[]): Uint8Array<ArrayBuffer> {
  const stream = new Uint8Array(
    rows.reduce((sum, { key, value }) => sum + HEADER_BYTES + key.length + (value?.length ?? 0), 0),
  );
  let at = 0;
  for (const { table, key, value, holdsKey } of rows) {
    const index = ROW_TABLES.indexOf(table as RowTable);
    assert(index >= 0, "I18: a snapshot has rows of the state's tables");
    const kind = value === undefined ? GONE : holdsKey === true ? HOLDS_KEY : PRESENT;
    putU32(stream, at, (index << 24) | (kind << 16) | key.length);
    putU32(stream, at + 4, value?.length ?? 0);
    stream.set(key, at + HEADER_BYTES);
    at += HEADER_BYTES + key.length;
    if (value !== undefined) stream.set(value, at);
    at += value?.length ?? 0;
  }
  return stream;
}

/** The progress of splitting a stream into chunks or reassembling it. Another thread can resume from it. */
export interface StreamProgress {
  readonly chunks: number;
  readonly bytes: number;
  readonly chain: Uint8Array;
  /** The partial next chunk when splitting, or the partial next row when reassembling. */
  readonly rest: Uint8Array;
}

export const STREAM_START: StreamProgress = {
  chunks: 0,
  bytes: 0,
  chain: new Uint8Array(32),
  rest: EMPTY_BYTES,
};

/** The next parts of a stream. */
export interface StreamParts {
  readonly progress: StreamProgress;
  /** Results of `streamOf`. */
  readonly streams: readonly Uint8Array[];
  readonly isEnd: boolean;
  /** Defaults to CHUNK_BYTES, which is also the maximum. */
  readonly chunkBytes?: number;
}

export interface SealedChunk {
  readonly index: number;
  readonly chunk: Uint8Array;
}

export interface CutChunks {
  readonly progress: StreamProgress;
  readonly sealed: readonly SealedChunk[];
}

/** Hashes and seals the chunks that these parts fill. */
export function cutChunks(crypto: Crypto, parts: StreamParts): CutChunks {
  const { progress, streams, isEnd, chunkBytes = CHUNK_BYTES } = parts;
  const chain = new ChunkChain(crypto, progress.chain);
  const uncut = [progress.rest, ...streams];
  const length = uncut.reduce((sum, part) => sum + part.length, 0);
  const end = length - (isEnd ? 0 : length % chunkBytes);
  const sealed: SealedChunk[] = [];
  for (let at = 0; at < end; at += chunkBytes) {
    const index = progress.chunks + sealed.length;
    const chunk = new Uint8Array(RECORD_HEADER_BYTES + Math.min(chunkBytes, end - at));
    chain.add(moveBytes(uncut, chunk.subarray(RECORD_HEADER_BYTES)));
    sealRecord(crypto, RECORD_TYPE.snapshotChunk, chunkKey(index), chunk);
    sealed.push({ index, chunk });
  }
  const chunks = progress.chunks + sealed.length;
  const rest = concatBytes(uncut);
  return { sealed, progress: { chunks, bytes: progress.bytes + end, chain: chain.hash, rest } };
}

/** Fills `target` by consuming bytes from the front of the list. */
function moveBytes(parts: Uint8Array[], target: Uint8Array): Uint8Array {
  for (let at = 0; at < target.length;) {
    const part = present(parts.shift(), "the parts have the bytes that are taken");
    const taken = part.subarray(0, target.length - at);
    target.set(taken, at);
    at += taken.length;
    if (taken.length < part.length) parts.unshift(part.subarray(taken.length));
  }
  return target;
}

/** Returns views of a stream's leading complete rows, and a copy of the remainder. Throws LayoutError. */
export function splitRows(stream: Uint8Array): { readonly rows: StoredRow[]; readonly rest: Uint8Array } {
  const rows: StoredRow[] = [];
  let at = 0;
  while (stream.length - at >= HEADER_BYTES) {
    const recordBytes = getU32(stream, at + 4);
    if (recordBytes > RECORD_BYTES_MAX) throw new LayoutError("a snapshot row is too large");
    const recordAt = at + HEADER_BYTES + (getU32(stream, at) & 0xffff);
    const end = recordAt + recordBytes;
    if (end > stream.length) break;
    const table = ROW_TABLES[stream[at] as number];
    if (table === undefined) throw new LayoutError("a snapshot row belongs to an unknown table");
    const key = stream.subarray(at + HEADER_BYTES, recordAt);
    const value = stream[at + 1] === GONE ? undefined : stream.subarray(recordAt, end);
    rows.push(stream[at + 1] === HOLDS_KEY ? { table, key, value, holdsKey: true } : { table, key, value });
    at = end;
  }
  return { rows, rest: stream.slice(at) };
}

/** Parses rows from chunk contents. */
export class RowJoiner {
  /** The beginning of a row that continues in the next chunk. */
  #rest: Uint8Array = EMPTY_BYTES;

  /** The rows that end in this chunk, in a new buffer. Throws LayoutError. */
  add(content: Uint8Array): StoredRow[] {
    const { rows, rest } = splitRows(concatBytes([this.#rest, content]));
    this.#rest = rest;
    return rows;
  }

  /** Throws LayoutError when the last row is incomplete. */
  end(): void {
    if (this.#rest.length > 0) throw new LayoutError("the last row of a snapshot is truncated");
  }
}
