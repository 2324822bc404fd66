import { assert, present } from "../../../core/base/assert.ts";
import { concatBytes } from "../../../core/base/bytes.ts";
import { getU32, putU32 } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { RowOperation } from "../format/record.ts";
import { checksumOf } from "../format/record.ts";
import { LOG_TABLES } from "../format/schema.ts";

/**
 * The journal is a ring of sectors. Positions are sector counts across all laps. A commit takes whole blocks, so no
 * write touches a block that holds an earlier commit. A sector is
 *
 *    0  mark: a hash of the salt, the position and the next four bytes, u32
 *    4  index within its commit, u16
 *    6  sectors of its commit, u16
 *    8  the next bytes of the commit
 *
 * Sector writes are atomic, as LMDB's meta page also assumes. A commit torn by a crash therefore has a sector with the
 * previous lap's mark, while one corrupted later does not. A single checksum per commit could not distinguish the two
 * cases, and would silently drop a corrupt vote.
 */
export const SECTOR_BYTES = 512;
export const BLOCK_SECTORS = 8;
export const RING_SECTORS = 8192;
/** A blank journal represents the lap before this position. */
export const FIRST_POSITION = RING_SECTORS;

const PLACE_OFFSET = 4;
const BODY_OFFSET = 8;
const BODY_BYTES = SECTOR_BYTES - BODY_OFFSET;

/**
 * The bytes of a commit are
 *
 *    0  crc32 of the rest of the row list, seeded with the salt and the position
 *    4  where the row list ends, u32
 *    8  the row list: for each row its table (u8), the length of its key (u8), the length and the checksum of its
 *       record (u32 each), and the key
 *       the records
 *
 * The commit's checksum does not cover the records. Each record has its own checksum, which the reader verifies. A write
 * therefore computes no second checksum, and a damaged entry makes only its own slot unreadable.
 */
const LIST_END_OFFSET = 4;
const LIST_OFFSET = 8;
const KEY_LENGTH_OFFSET = 1;
const RECORD_LENGTH_OFFSET = 2;
const RECORD_CHECKSUM_OFFSET = 6;
const KEY_OFFSET = 10;
/** Stored instead of a record's length when the row is removed. */
const REMOVAL = 0;
const TABLES: readonly string[] = LOG_TABLES;

export interface JournalFormat {
  readonly crypto: Pick<Crypto, "crc32">;
  /** Unique per disk and startup, so that no other journal can be mistaken for this one. */
  readonly salt: number;
  readonly ringSectors: number;
}

export interface JournalContent {
  /** The operations of all commits before the first one that is incomplete or unreadable. */
  readonly operations: readonly RowOperation[];
  /** Whether that commit may have been fully written. */
  readonly isDamaged: boolean;
}

/** A sector of the expected lap, with the position and the sectors of its commit. */
interface WrittenSector {
  readonly start: number;
  readonly count: number;
}

type Sector = WrittenSector | "earlier" | "damaged";

/** The number of sectors that a commit occupies. */
export function commitSectors(operations: readonly RowOperation[]): number {
  let length = LIST_OFFSET;
  for (const { key, value } of operations) length += KEY_OFFSET + key.length + (value?.length ?? 0);
  return paddedSectors(length);
}

function paddedSectors(length: number): number {
  return Math.ceil(length / (BODY_BYTES * BLOCK_SECTORS)) * BLOCK_SECTORS;
}

/** Writes a commit at `position` to the start of `target`, and returns its sectors. All values must be sealed records. */
export function encodeCommit(
  format: JournalFormat,
  position: number,
  operations: readonly RowOperation[],
  target: Uint8Array,
): number {
  let length = putList(operations, target);
  putU32(target, 0, listChecksum(format, position, target));
  for (const { value } of operations) {
    if (value === undefined) continue;
    target.set(value, length);
    length += value.length;
  }
  const count = paddedSectors(length);
  target.fill(0, length, count * SECTOR_BYTES);
  // Iterate backward, so that no body is overwritten before it is moved.
  for (let index = count - 1; index >= 0; index--) {
    const at = index * SECTOR_BYTES;
    const from = index * BODY_BYTES;
    if (from < length) target.copyWithin(at + BODY_OFFSET, from, from + BODY_BYTES);
    const place = (index << 16) | count;
    putU32(target, at, markOf(format.salt, position + index, place));
    putU32(target, at + PLACE_OFFSET, place);
  }
  return count;
}

/** Reads the commits from position `from` on. The operations are in a new buffer. */
export function decodeJournal(format: JournalFormat, ring: Uint8Array, from: number): JournalContent {
  const sectors = Array.from({ length: format.ringSectors }, (_, index) =>
    readSector(format, ring, from + index),
  );
  const operations: RowOperation[] = [];
  for (let at = 0; at < format.ringSectors;) {
    const start = from + at;
    const firstBlock = sectors.slice(at, at + BLOCK_SECTORS);
    const count = firstBlock.find(isWritten)?.count ?? BLOCK_SECTORS;
    if (sectors.slice(at, at + count).includes("earlier")) {
      const isDamaged = hasLaterCommit(sectors.slice(at), start) || hasStraySector(format, ring, start);
      return { operations, isDamaged };
    }
    const rows = readRows(format, start, joinBodies(ring, start, count));
    if (rows === undefined) return { operations, isDamaged: true };
    operations.push(...rows);
    at += count;
  }
  return { operations, isDamaged: false };
}

/** The factors are odd, and chosen so that no single bit flip turns a lap's mark into the previous lap's. */
function markOf(salt: number, position: number, place: number): number {
  return (Math.imul(salt + position, 0x9e37_79b1) + Math.imul(place, 0x85eb_ca6b)) >>> 0;
}

function readSector({ salt, ringSectors }: JournalFormat, ring: Uint8Array, position: number): Sector {
  const mark = getU32(ring, offsetOf(ring, position));
  const place = getU32(ring, offsetOf(ring, position) + PLACE_OFFSET);
  const count = place & 0xffff;
  if (count === 0) return "damaged";
  if (mark === markOf(salt, position, place)) return { start: position - (place >>> 16), count };
  return mark === markOf(salt, position - ringSectors, place) ? "earlier" : "damaged";
}

/** Commits are written sequentially, so the presence of a later one proves that the disk lost a write. */
export function hasLaterCommit(sectors: readonly Sector[], start: number): boolean {
  return sectors.some((sector) => isWritten(sector) && sector.start !== start);
}

/** Whether a sector of the commit at `start` was misdirected, in which case the disk may have reported success. */
export function hasStraySector({ salt }: JournalFormat, ring: Uint8Array, start: number): boolean {
  for (let at = 0; at < ring.length; at += SECTOR_BYTES) {
    const place = getU32(ring, at + PLACE_OFFSET);
    const position = start + (place >>> 16);
    if (at !== offsetOf(ring, position) && getU32(ring, at) === markOf(salt, position, place)) return true;
  }
  return false;
}

function isWritten(sector: Sector): sector is WrittenSector {
  return typeof sector === "object";
}

function offsetOf(ring: Uint8Array, position: number): number {
  return (position % (ring.length / SECTOR_BYTES)) * SECTOR_BYTES;
}

function joinBodies(ring: Uint8Array, start: number, count: number): Uint8Array {
  const offsets = Array.from({ length: count }, (_, index) => offsetOf(ring, start + index));
  return concatBytes(offsets.map((at) => ring.subarray(at + BODY_OFFSET, at + SECTOR_BYTES)));
}

function listChecksum({ crypto, salt }: JournalFormat, position: number, commit: Uint8Array): number {
  const list = commit.subarray(LIST_END_OFFSET, getU32(commit, LIST_END_OFFSET));
  return crypto.crc32(list, (salt + position) >>> 0);
}

/** Returns the end offset of the list. */
function putList(operations: readonly RowOperation[], target: Uint8Array): number {
  let at = LIST_OFFSET;
  for (const { table, key, value } of operations) {
    assert(key.length <= 0xff, "a key of the log is short");
    target[at] = TABLES.indexOf(table);
    target[at + KEY_LENGTH_OFFSET] = key.length;
    putU32(target, at + RECORD_LENGTH_OFFSET, value === undefined ? REMOVAL : value.length);
    putU32(target, at + RECORD_CHECKSUM_OFFSET, value === undefined ? 0 : checksumOf(value));
    at += KEY_OFFSET;
    for (let index = 0; index < key.length; index++) target[at++] = key[index] as number;
  }
  putU32(target, LIST_END_OFFSET, at);
  return at;
}

/** Undefined when the row list is damaged. The rows are views of `commit`. */
function readRows(format: JournalFormat, position: number, commit: Uint8Array): RowOperation[] | undefined {
  const listEnd = getU32(commit, LIST_END_OFFSET);
  if (listEnd < LIST_OFFSET || getU32(commit, 0) !== listChecksum(format, position, commit)) return undefined;
  const rows: RowOperation[] = [];
  let recordAt = listEnd;
  for (let at = LIST_OFFSET; at < listEnd;) {
    const table = present(TABLES[commit[at] as number], "the journal names a table of the log");
    const keyEnd = at + KEY_OFFSET + (commit[at + KEY_LENGTH_OFFSET] as number);
    const length = getU32(commit, at + RECORD_LENGTH_OFFSET);
    if (recordAt + length > commit.length) return undefined;
    const value = length === REMOVAL ? undefined : commit.subarray(recordAt, recordAt + length);
    // With the list's checksum, an older record of the same row cannot be mistaken for this one.
    if (value !== undefined) putU32(value, 0, getU32(commit, at + RECORD_CHECKSUM_OFFSET));
    rows.push({ table, key: commit.subarray(at + KEY_OFFSET, keyEnd), value });
    recordAt += length;
    at = keyEnd;
  }
  return rows;
}
