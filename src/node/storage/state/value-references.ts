import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { FieldReader } from "../../../core/base/layout.ts";
import { EVENT_ROW_BYTES_MAX } from "../../../core/base/limits.ts";
import { newCopy } from "../../../core/base/new-bytes.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { EMPTY_ROW_BYTES, ROW_HEADER_BYTES, readEventRecord } from "../../../core/kv/history/event-layout.ts";
import type { KeyHead, KeyRecord } from "../../../core/kv/key-record.ts";
import {
  type ChangeLocation,
  type PackedKeyRow,
  placeOf,
  type RowPlaces,
} from "../../../core/kv/memtable/packed-rows.ts";
import { decodeKeyRecord, encodeKeyRecord } from "../../../core/kv/row-bodies.ts";
import type { RowOperation } from "../format/record.ts";
import { isSoundRecord, RECORD_TYPE, type RecordType, sealRecord, typeOf } from "../format/record.ts";
import { decodeReference, encodeReference, isReference, type Reference } from "../format/reference-rows.ts";
import { eventKey, type RowTable, readChunk, readRevision, readUserKey, userKey } from "../format/schema.ts";
import { firstChange, isShared } from "../format/shared-values.ts";
import type { StoredRow } from "../format/snapshot-chunks.ts";
import { unsealedOperation } from "../format/state-operation.ts";
import { type HoldingRows, surelyHolds } from "../snapshots/holding-rows.ts";

/**
 * A value is stored once, in the change that wrote it. Its key's row is then a reference to that change. The flush or
 * trim that removes the change moves the value into the key's row. References never leave a state: the readers of a
 * snapshot get whole records.
 */

/** A shorter value is about as long as the rest of its row, so a second lookup would cost more than the copy. */
const REFERRED_BYTES_MIN = 64;

/** Whether a key may refer to the change with this record. */
export function isReferred(record: KeyRecord | undefined): record is KeyRecord {
  return record !== undefined && record.value.length >= REFERRED_BYTES_MIN;
}

/** Reads a sealed record of one state. The next read may overwrite its memory. */
type ReadRecord = (table: RowTable, key: Uint8Array) => Uint8Array | undefined;

/** Reads a state's key rows and resolves their references. Each `key` is a row key. */
export class ValueReferences {
  readonly #crypto: Crypto;
  readonly #read: ReadRecord;
  readonly #damaged: (reason: string) => never;
  /** Keys that were written together are often read together. A change row is never rewritten. */
  #lastRow: { readonly revision: number; readonly part: number; readonly reader: FieldReader } | undefined;

  constructor(crypto: Crypto, read: ReadRecord, damaged: (reason: string) => never) {
    this.#crypto = crypto;
    this.#read = read;
    this.#damaged = damaged;
  }

  /** Does not read the referenced change. */
  head(key: Uint8Array, sealed: Uint8Array): KeyHead {
    return isReference(sealed) ? this.#reference(key, sealed) : this.#record(key, sealed);
  }

  /** The size of the row that holds the value. A change row with several values is short. */
  valueBytes(key: Uint8Array, sealed: Uint8Array): number {
    if (!isReference(sealed)) return sealed.length;
    const { revision, part } = this.#reference(key, sealed);
    return this.#read("events", eventKey(ROOT_GROUP, revision, part))?.length ?? 0;
  }

  /** The whole record, in a new buffer. */
  resolve(key: Uint8Array, sealed: Uint8Array): KeyRecord {
    const record = this.#record(key, sealed);
    return Object.assign(record, { value: newCopy(record.value) });
  }

  /** Returns any row in snapshot format. */
  whole(row: StoredRow): StoredRow {
    const { table, key, value } = row;
    if (table !== "keys" || value === undefined || !isReference(value)) return row;
    const record = encodeKeyRecord(this.#record(key, value), ROW_HEADER_BYTES);
    sealRecord(this.#crypto, RECORD_TYPE.key, key, record);
    return { table, key, value: record };
  }

  /** Whether the key's row references the change at this position. */
  refers(key: Uint8Array, place: ChangeLocation): boolean {
    const sealed = this.#read("keys", key);
    if (sealed === undefined || !isReference(sealed)) return false;
    const { revision, part, offset } = this.#reference(key, sealed);
    return revision === place.revision && part === place.part && offset === place.offset;
  }

  /** Whether a snapshot flags this intact change row with `holdsKey`. */
  holdsKey(key: Uint8Array, sealed: Uint8Array): boolean {
    const change = firstChange(sealed);
    const place = { revision: readRevision(key), part: readChunk(key), offset: EMPTY_ROW_BYTES };
    return isShared(change, place.offset) && this.refers(userKey(ROOT_GROUP, change.key), place);
  }

  /** Whether such a row holds this key. */
  isHeld(key: Uint8Array, sealed: Uint8Array, holding: HoldingRows | undefined): boolean {
    if (!isReference(sealed)) return false;
    const { revision, part, offset } = this.#reference(key, sealed);
    if (offset !== EMPTY_ROW_BYTES) return false;
    if (holding !== undefined && surelyHolds(holding, revision, part)) return true;
    return isShared({ key: readUserKey(key), record: this.#record(key, sealed) }, offset);
  }

  /** The next read may overwrite its value. */
  #record(key: Uint8Array, sealed: Uint8Array): KeyRecord {
    if (!isReference(sealed))
      return decodeKeyRecord(this.#sound(RECORD_TYPE.key, key, sealed), ROW_HEADER_BYTES);
    const reference = this.#reference(key, sealed);
    const row = this.#changeRow(reference);
    const record = row && readEventRecord(row.seek(reference.offset));
    return record?.modRevision === reference.modRevision
      ? record
      : this.#damaged("the change that holds a value is missing or damaged");
  }

  /** Undefined when the row is missing or damaged. */
  #changeRow({ revision, part }: ChangeLocation): FieldReader | undefined {
    const last = this.#lastRow;
    if (last?.revision === revision && last.part === part) return last.reader;
    const key = eventKey(ROOT_GROUP, revision, part);
    const row = this.#read("events", key);
    if (row === undefined || !isSoundRecord(this.#crypto, RECORD_TYPE.events, key, row)) return undefined;
    if (row.length > EMPTY_ROW_BYTES + EVENT_ROW_BYTES_MAX) return new FieldReader(row);
    this.#lastRow = { revision, part, reader: new FieldReader(newCopy(row)) };
    return this.#lastRow.reader;
  }

  #reference(key: Uint8Array, sealed: Uint8Array): Reference {
    return decodeReference(this.#sound(typeOf(sealed) as RecordType, key, sealed));
  }

  #sound(type: RecordType, key: Uint8Array, sealed: Uint8Array): Uint8Array {
    return isSoundRecord(this.#crypto, type, key, sealed)
      ? sealed
      : this.#damaged("a record failed verification");
  }
}

/** The unsealed row of a key that a flush has changed. It is a reference if the flush also writes its value as a change. */
export function keyOperation(row: PackedKeyRow, rows: RowPlaces, compacted: number): RowOperation {
  const { key, record } = row.inPlace();
  if (isReferred(record)) {
    const place = placeOf(rows, row.position);
    if (place !== undefined && place.revision > compacted)
      return { table: "keys", key: userKey(ROOT_GROUP, key), value: encodeReference(record, place) };
  }
  return unsealedOperation(ROOT_GROUP, { table: "keys", key, record });
}
