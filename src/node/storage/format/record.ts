import { getU32, putU32 } from "../../../core/base/layout.ts";
import { newBytes } from "../../../core/base/new-bytes.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { ROW_HEADER_BYTES } from "../../../core/kv/history/event-layout.ts";

/**
 * LMDB has no checksums, so every record carries its own:
 *
 *   0  crc32 of the key, then of everything from offset 4 on
 *   4  length of the whole record, u32
 *   8  type, u8
 *   9  body
 *
 * The checksum covers the key, including the group, so a misplaced record fails verification (I44).
 */
export const RECORD_HEADER_BYTES = 9 satisfies typeof ROW_HEADER_BYTES;
const CRC_OFFSET = 0;
const LENGTH_OFFSET = 4;
const TYPE_OFFSET = 8;

/** The type of a record. It is part of the data format, so numbers never change. */
export const RECORD_TYPE = {
  format: 1,
  identity: 2,
  startCount: 3,
  statePointer: 4,
  peer: 5,
  logSummary: 6,
  entryHead: 7,
  entryRemainder: 8,
  stateMeta: 9,
  key: 10,
  executed: 11,
  lease: 12,
  expiry: 13,
  principal: 14,
  events: 15,
  tombstone: 16,
  snapshotChunk: 17,
  snapshotManifest: 18,
  membership: 19,
  largeKeyReference: 20,
  journal: 21,
  undo: 22,
  keyReference: 23,
  audit: 24,
  side: 25,
} as const;

export type RecordType = (typeof RECORD_TYPE)[keyof typeof RECORD_TYPE];

/** Fills in the header of a record whose body is already at RECORD_HEADER_BYTES. Returns its checksum. */
export function sealRecord(crypto: Crypto, type: RecordType, key: Uint8Array, record: Uint8Array): number {
  return addChecksum(crypto, key, labelRecord(type, record));
}

/** The cheap half of `sealRecord`. Returns the record. */
export function labelRecord(type: RecordType, record: Uint8Array): Uint8Array {
  putU32(record, LENGTH_OFFSET, record.length);
  record[TYPE_OFFSET] = type;
  return record;
}

/** The expensive half of `sealRecord`, which may run in another thread. */
export function addChecksum(crypto: Pick<Crypto, "crc32">, key: Uint8Array, record: Uint8Array): number {
  const checksum = crypto.crc32(record.subarray(LENGTH_OFFSET), crypto.crc32(key));
  putU32(record, CRC_OFFSET, checksum);
  return checksum;
}

/** Creates a sealed record with a copy of `body`, in a new buffer. */
export function makeRecord(crypto: Crypto, type: RecordType, key: Uint8Array, body: Uint8Array): Uint8Array {
  const record = unsealedRecord(type, body);
  addChecksum(crypto, key, record);
  return record;
}

/** Like `makeRecord`, but without the checksum. */
export function unsealedRecord(type: RecordType, body: ArrayLike<number>): Uint8Array {
  const record = newBytes(RECORD_HEADER_BYTES + body.length);
  record.set(body, RECORD_HEADER_BYTES);
  return labelRecord(type, record);
}

/** Returns a view of the body, or undefined if the record is missing or fails verification for this key. */
export function openRecord(
  crypto: Crypto,
  type: RecordType,
  key: Uint8Array,
  record: Uint8Array | undefined,
): Uint8Array | undefined {
  return record && isSoundRecord(crypto, type, key, record)
    ? record.subarray(RECORD_HEADER_BYTES)
    : undefined;
}

/** Whether the record passes verification for this key. */
export function isSoundRecord(
  crypto: Crypto,
  type: RecordType,
  key: Uint8Array,
  record: Uint8Array,
): boolean {
  if (record.length < RECORD_HEADER_BYTES) return false;
  if (getU32(record, LENGTH_OFFSET) !== record.length || record[TYPE_OFFSET] !== type) return false;
  return crypto.crc32(record.subarray(LENGTH_OFFSET), crypto.crc32(key)) === checksumOf(record);
}

/** Like `isSoundRecord`, for a record of any type. */
export function isIntact(crypto: Crypto, key: Uint8Array, record: Uint8Array): boolean {
  return isSoundRecord(crypto, typeOf(record) as RecordType, key, record);
}

/** The record's declared type. Only `openRecord` verifies it. */
export function typeOf(record: Uint8Array): number | undefined {
  return record[TYPE_OFFSET];
}

/** The record's declared length. */
export function lengthOf(record: Uint8Array): number {
  return getU32(record, LENGTH_OFFSET);
}

/** Reads the checksum in a record's header. */
export function checksumOf(record: Uint8Array): number {
  return getU32(record, CRC_OFFSET);
}

/** Puts `value`, which must be in a new buffer and stay unchanged, or removes the row when it is undefined. */
export interface RowOperation {
  readonly table: string;
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  /**
   * The key sorts after all existing keys. LMDB then fills its pages. Without this flag each page would be left without
   * its last row, which for large rows is half of the page. If the key is not the highest, LMDB skips the row and the
   * commit fails. `commit` has written the other rows by then, so the next startup finds fewer rows than the state's
   * mark counts, and rebuilds the state.
   */
  readonly isLast?: boolean;
}
