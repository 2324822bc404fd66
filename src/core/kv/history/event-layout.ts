import { FieldReader, FieldWriter, putSafeInteger, putU48 } from "../../base/layout.ts";
import { newCopy } from "../../base/new-bytes.ts";
import type { KeyRecord } from "../key-record.ts";
import { LEASE_IDS } from "../lease-id.ts";
import type { ChangeRecord, OpenChange } from "./change-record.ts";
import type { FastChange, FastPut } from "./fast-puts.ts";

/**
 * The history row format, used both in memory and on disk. Readers throw LayoutError, and the arrays that they return
 * are views.
 *
 *   row     header of the storage, number of changes, number of deletes among them, changes
 *   change  flags, key, revision, previous revision
 *           for the flag TIMED: the wall-clock time in ms since 1970, 6 bytes
 *           for the flag AUTHORED: the number of its author, 6 bytes
 *           for the flag EXTRA, 6 bytes: in a put, the ms that the key had left; in a delete, by how many revisions it is late
 *           for the flag REPLACED_TTL, 6 bytes: the wall-clock time at which the replaced record would have expired
 *           for the flag PUT: create revision, version, lease id, value
 *
 * Version 0.2.0 supports only the PUT flag, so the others are set only once all members are upgraded. Releases up to
 * 0.5.0 read the extra field of a delete, and ignore it.
 */

const PUT = 1;
const TIMED = 2;
const AUTHORED = 4;
const EXTRA = 8;
const REPLACED_TTL = 16;
const OPTIONAL_FIELD_BYTES = 6;
const OPTIONAL_FIELD_MAX = 2 ** 48 - 1;
/** The maximum representable time, in the year 10889. */
export const WALL_MS_MAX = OPTIONAL_FIELD_MAX;
/** The `replacedExpiryMs` of a record without a TTL. */
export const NO_EXPIRY_MS = WALL_MS_MAX;

/** Bytes reserved at the start of each row, so that storage can add its checksum without copying. */
export const ROW_HEADER_BYTES = 9;
const COUNTS_BYTES = 8;
/** Size of an empty row. */
export const EMPTY_ROW_BYTES = ROW_HEADER_BYTES + COUNTS_BYTES;
const CHANGE_BYTES = 21;
const RECORD_BYTES = 28;
const REVISION_BYTES = 8;

/** Encoded size of one change. */
export function changeBytes(change: ChangeRecord): number {
  const { key, record } = change;
  const recordBytes = record === undefined ? 0 : RECORD_BYTES + record.value.length;
  return CHANGE_BYTES + key.length + optionalBytes(flagsOf(change)) + recordBytes;
}

export function fastChangeBytes({ keyStart, keyEnd, valueStart, end }: FastPut, wallMs: number): number {
  return (
    CHANGE_BYTES + (keyEnd - keyStart) + optionalBytes(fastFlags(wallMs)) + RECORD_BYTES + (end - valueStart)
  );
}

/** Encoded size of a row with these changes. */
export function eventRowBytes(events: readonly ChangeRecord[]): number {
  let bytes = EMPTY_ROW_BYTES;
  for (const event of events) bytes += changeBytes(event);
  return bytes;
}

/** Writes the row header. Call `writeEvent` for each of its changes afterwards. */
export function writeRowHead(writer: FieldWriter, events: readonly ChangeRecord[]): void {
  let deletes = 0;
  for (const { record } of events) if (record === undefined) deletes++;
  // Blocks are reused, so the header must be zeroed.
  writer.u8(0).double(0).u32(events.length).u32(deletes);
}

export function writeEvent(writer: FieldWriter, change: ChangeRecord): void {
  const { key, revision, previousRevision, wallMs, author, timeLeftMs, effectiveRevision, record } = change;
  writer.u8(flagsOf(change)).bytes(key);
  writer.safeInteger(revision).safeInteger(previousRevision);
  if (wallMs !== undefined) writer.u48(wallMs);
  if (author !== undefined) writer.u48(author);
  if (timeLeftMs !== undefined) writer.u48(timeLeftMs);
  // Only the revision bump after a restore can overflow the field, and it compacts every revision that it skips.
  else if (effectiveRevision !== undefined)
    writer.u48(Math.min(revision - effectiveRevision, OPTIONAL_FIELD_MAX));
  if (change.replacedExpiryMs !== undefined) writer.u48(change.replacedExpiryMs);
  if (record === undefined) return;
  writer.safeInteger(record.createRevision).safeInteger(record.version);
  LEASE_IDS.write(writer, record);
  writer.bytes(record.value);
}

/** Like `writeEvent`, but writes at an offset and stops after the value length. `source` is the batch. */
export function writeFastChange(
  target: DataView,
  offset: number,
  source: DataView,
  change: FastChange,
): void {
  const { keyStart, keyEnd, valueStart, end } = change.put;
  target.setUint8(offset, fastFlags(change.wallMs));
  target.setUint32(offset + 1, keyEnd - keyStart);
  let to = offset + 5;
  let at = keyStart;
  for (; at + 4 <= keyEnd; at += 4, to += 4) target.setInt32(to, source.getInt32(at, true), true);
  for (; at < keyEnd; at++, to++) target.setUint8(to, source.getUint8(at));
  putSafeInteger(target, to, change.modRevision);
  putSafeInteger(target, to + 8, change.previousRevision);
  if (change.wallMs > 0) {
    putU48(target, to + 16, change.wallMs);
    putU48(target, to + 16 + OPTIONAL_FIELD_BYTES, change.author);
    to += 2 * OPTIONAL_FIELD_BYTES;
  }
  putSafeInteger(target, to + 16, change.createRevision);
  putSafeInteger(target, to + 24, change.version);
  putSafeInteger(target, to + 32, 0);
  target.setUint32(to + 40, end - valueStart);
}

/** Increments the change count in the header of the row at this offset. */
export function countPut(target: DataView, offset: number): void {
  const at = offset + ROW_HEADER_BYTES;
  target.setUint32(at, target.getUint32(at) + 1);
}

/** Encodes a complete row into a new buffer. */
export function encodeEvents(events: readonly ChangeRecord[]): Uint8Array {
  const writer = new FieldWriter(eventRowBytes(events));
  writeRowHead(writer, events);
  for (const event of events) writeEvent(writer, event);
  return writer.finish();
}

/** `body` is a row without its header. */
export function decodeEvents(body: Uint8Array): ChangeRecord[] {
  const reader = new FieldReader(body);
  const count = reader.u32();
  reader.u32();
  const events: ChangeRecord[] = [];
  for (let index = 0; index < count; index++) events.push(readEvent(reader));
  reader.finish();
  return events;
}

/** Counts the changes in a row without decoding them. */
export function eventCount(body: Uint8Array): number {
  return new FieldReader(body).u32();
}

/** Like `decodeEvents`, with the offset of each change in the whole row. */
export function placedEvents(body: Uint8Array): (readonly [number, ChangeRecord])[] {
  let end = EMPTY_ROW_BYTES;
  return decodeEvents(body).map((event) => {
    const offset = end;
    end += changeBytes(event);
    return [offset, event];
  });
}

/** The changes of a row whose previous revision is from 1 to `upTo`. It does not decode the others. */
export function eventsFollowing(body: Uint8Array, upTo: number): ChangeRecord[] {
  const reader = new FieldReader(body);
  const events: ChangeRecord[] = [];
  for (let at = COUNTS_BYTES; at < body.length; at = endOfEvent(reader, at)) {
    reader.seek(at + 1);
    const previousRevision = reader.skip(reader.u32() + REVISION_BYTES).safeInteger();
    if (previousRevision > 0 && previousRevision <= upTo) events.push(readEvent(reader.seek(at)));
  }
  return events;
}

/** A copy of the first change of a row to this key, from revision `from` on. It does not decode the others. */
export function findEvent(body: Uint8Array, key: Uint8Array, from: number): ChangeRecord | undefined {
  const reader = new FieldReader(body);
  for (let at = COUNTS_BYTES, end = at; at < body.length; at = end) {
    end = endOfEvent(reader, at);
    if (hasEventKey(reader.seek(at), key) && reader.safeInteger() >= from)
      return readEvent(new FieldReader(newCopy(body.subarray(at, end))));
  }
  return undefined;
}

function endOfEvent(reader: FieldReader, at: number): number {
  const flags = reader.seek(at).u8();
  const end = at + CHANGE_BYTES + reader.u32() + optionalBytes(flags);
  // The value length is the record's last fixed field.
  return flags & PUT ? end + RECORD_BYTES + reader.seek(end + RECORD_BYTES - 4).u32() : end;
}

/** Reads only the key of a change. */
export function readEventKey(reader: FieldReader): Uint8Array {
  return reader.skip(1).bytes();
}

export function hasEventKey(reader: FieldReader, key: Uint8Array): boolean {
  return reader.skip(1).hasBytes(key);
}

/** Reads only the record of a change; undefined for a delete. */
export function readEventRecord(reader: FieldReader): KeyRecord | undefined {
  const flags = reader.u8();
  if ((flags & PUT) === 0) return undefined;
  const revision = reader.skip(reader.u32()).safeInteger();
  return readRecord(reader.skip(REVISION_BYTES + optionalBytes(flags)), revision);
}

/** Reads a complete change. Its flags determine which optional fields are present. */
export function readEvent(reader: FieldReader): ChangeRecord {
  const flags = reader.u8();
  const key = reader.bytes();
  const revision = reader.safeInteger();
  const previousRevision = reader.safeInteger();
  const wallMs = flags & TIMED ? reader.u48() : undefined;
  const author = flags & AUTHORED ? reader.u48() : undefined;
  const extra = flags & EXTRA ? reader.u48() : undefined;
  const replacedExpiryMs = flags & REPLACED_TTL ? reader.u48() : undefined;
  const record = flags & PUT ? readRecord(reader, revision) : undefined;
  // Object spread is slow, so the common case is written out.
  if (wallMs !== undefined && author !== undefined && (extra ?? replacedExpiryMs) === undefined)
    return { key, revision, record, previousRevision, wallMs, author };
  const change: OpenChange = { key, revision, record, previousRevision };
  if (wallMs !== undefined) change.wallMs = wallMs;
  if (author !== undefined) change.author = author;
  if (extra !== undefined && record !== undefined) change.timeLeftMs = extra;
  else if (extra !== undefined) change.effectiveRevision = revision - extra;
  if (replacedExpiryMs !== undefined) change.replacedExpiryMs = replacedExpiryMs;
  return change;
}

function flagsOf(change: ChangeRecord): number {
  const { record, wallMs, author, timeLeftMs, effectiveRevision, replacedExpiryMs } = change;
  return (
    (record === undefined ? 0 : PUT) |
    (wallMs === undefined ? 0 : TIMED) |
    (author === undefined ? 0 : AUTHORED) |
    ((timeLeftMs ?? effectiveRevision) === undefined ? 0 : EXTRA) |
    (replacedExpiryMs === undefined ? 0 : REPLACED_TTL)
  );
}

function fastFlags(wallMs: number): number {
  return wallMs > 0 ? PUT | TIMED | AUTHORED : PUT;
}

function optionalBytes(flags: number): number {
  return (
    OPTIONAL_FIELD_BYTES *
    ((flags & TIMED ? 1 : 0) +
      (flags & AUTHORED ? 1 : 0) +
      (flags & EXTRA ? 1 : 0) +
      (flags & REPLACED_TTL ? 1 : 0))
  );
}

function readRecord(reader: FieldReader, modRevision: number): KeyRecord {
  const createRevision = reader.safeInteger();
  const version = reader.safeInteger();
  const { leaseId, wideLeaseId } = LEASE_IDS.read(reader);
  const record = { value: reader.bytes(), createRevision, modRevision, version, leaseId };
  return wideLeaseId === undefined ? record : { ...record, wideLeaseId };
}
