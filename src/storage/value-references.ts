import { assert } from "../base/assert.ts";
import { copyBytes } from "../base/bytes.ts";
import { GROUP_ZERO } from "../base/ids.ts";
import { EVENT_ROW_BYTES_MAX } from "../base/limits.ts";
import { newCopy } from "../base/new-bytes.ts";
import type { Crypto } from "../base/seams.ts";
import type { KeyEvent } from "../kv/event.ts";
import { decodeEvents, ROW_HEADER_BYTES, soleValue } from "../kv/event-layout.ts";
import type { KeyRecord } from "../kv/key-record.ts";
import { type PackedKeyRow, type RowPlaces, rowHolding } from "../kv/packed-rows.ts";
import type { KeyRow } from "../kv/state.ts";
import { decodeKeyRecord, encodeKeyRecord } from "./key-rows.ts";
import type { RowOperation } from "./lmdb-environment.ts";
import { isSoundRecord, makeRecord, RECORD_TYPE, typeOf, unsealedRecord } from "./record.ts";
import { eventKey, type RowTable, userKey } from "./schema.ts";
import type { StoredRow } from "./snapshot-chunks.ts";
import { unsealedOperation, withChecksum } from "./state-operation.ts";

/**
 * A large value is stored once, in the change that wrote it. Its key's row is then a reference: a record that has the
 * key of that change's row in place of the value. The commit that removes the change moves the value into the record.
 * References never leave a state: snapshots have whole records, which older members can install.
 */

/** From this size on a change has a row and pages of its own. Below it, a second lookup costs more than a copy saves. */
const LARGE_VALUE_BYTES_MIN = 2048;
assert(LARGE_VALUE_BYTES_MIN > EVENT_ROW_BYTES_MAX, "a change with a large value has a row of its own");

/** Reads a sealed record of one state. The next read may overwrite its memory. */
type ReadRecord = (table: RowTable, key: Uint8Array) => Uint8Array | undefined;

function isReference(sealed: Uint8Array): boolean {
  return typeOf(sealed) === RECORD_TYPE.keyReference;
}

/** Reads, makes and dissolves the references of one state. */
export class ValueReferences {
  readonly #crypto: Crypto;
  readonly #read: ReadRecord;
  readonly #damaged: (reason: string) => never;

  constructor(crypto: Crypto, read: ReadRecord, damaged: (reason: string) => never) {
    this.#crypto = crypto;
    this.#read = read;
    this.#damaged = damaged;
  }

  /** Verifies and decodes a row of the table of keys, without following a reference. */
  open(key: Uint8Array, sealed: Uint8Array): KeyRecord {
    const type = isReference(sealed) ? RECORD_TYPE.keyReference : RECORD_TYPE.key;
    if (!isSoundRecord(this.#crypto, type, key, sealed)) this.#damaged("a record fails its checks");
    return decodeKeyRecord(sealed, ROW_HEADER_BYTES);
  }

  /** The whole record of such a row, in new memory. */
  resolve(key: Uint8Array, sealed: Uint8Array): KeyRecord {
    const { value: stored, createRevision, modRevision, version, leaseId } = this.open(key, sealed);
    const value = newCopy(isReference(sealed) ? this.#valueAt(copyBytes(stored)) : stored);
    return { value, createRevision, modRevision, version, leaseId };
  }

  #valueAt(changeKey: Uint8Array): Uint8Array {
    const row = this.#read("events", changeKey);
    const isSound = row !== undefined && isSoundRecord(this.#crypto, RECORD_TYPE.events, changeKey, row);
    return isSound ? soleValue(row) : this.#damaged("the change that holds a value is missing or damaged");
  }

  /** Any row as a snapshot has it. */
  whole(row: StoredRow): StoredRow {
    const { table, key, value } = row;
    if (table !== "keys" || value === undefined || !isReference(value)) return row;
    return {
      table,
      key,
      value: makeRecord(this.#crypto, RECORD_TYPE.key, key, encodeKeyRecord(this.resolve(key, value))),
    };
  }

  /** The row that has to be written when this row of changes is removed, if a key refers to it. */
  dissolve(changeKey: Uint8Array, body: Uint8Array): KeyRow | undefined {
    const put = largePutIn(body);
    if (put === undefined) return undefined;
    const key = userKey(GROUP_ZERO, put.key);
    const sealed = this.#read("keys", key);
    const refers =
      sealed !== undefined &&
      isReference(sealed) &&
      Buffer.compare(this.open(key, sealed).value, changeKey) === 0;
    return refers ? { table: "keys", key: put.key, record: put.record } : undefined;
  }

  /** The reference that may replace a stored record, once this verified row of changes is written. */
  replace(changeKey: Uint8Array, change: Uint8Array): RowOperation | undefined {
    const put = largePutIn(change.subarray(ROW_HEADER_BYTES));
    if (put === undefined) return undefined;
    const key = userKey(GROUP_ZERO, put.key);
    const sealed = this.#read("keys", key);
    const isEqual =
      sealed !== undefined &&
      Buffer.compare(sealed.subarray(ROW_HEADER_BYTES), encodeKeyRecord(put.record)) === 0;
    return isEqual ? withChecksum(this.#crypto, reference(put, changeKey)) : undefined;
  }
}

/** The unsealed row of a key that a slice has changed. It is a reference if the slice also writes its large value as a change. */
export function keyOperation(row: PackedKeyRow, rows: RowPlaces, compacted: number): RowOperation {
  const { key, record } = row.inPlace();
  if (record !== undefined && record.value.length >= LARGE_VALUE_BYTES_MIN) {
    const change = rowHolding(rows, row.position);
    if (change !== undefined && change.revision > compacted)
      return reference({ key, record }, eventKey(GROUP_ZERO, change.revision, change.part));
  }
  return unsealedOperation(GROUP_ZERO, { table: "keys", key, record });
}

interface LargePut {
  readonly key: Uint8Array;
  readonly record: KeyRecord;
}

function largePutIn(body: Uint8Array): LargePut | undefined {
  return body.length > LARGE_VALUE_BYTES_MIN ? largePut(decodeEvents(body)) : undefined;
}

function largePut([first, second]: readonly KeyEvent[]): LargePut | undefined {
  if (second !== undefined) return undefined;
  if (first?.record === undefined || first.record.value.length < LARGE_VALUE_BYTES_MIN) return undefined;
  return { key: first.key, record: first.record };
}

function reference(put: LargePut, changeKey: Uint8Array): RowOperation {
  const key = userKey(GROUP_ZERO, put.key);
  const body = encodeKeyRecord({ ...put.record, value: changeKey });
  return { table: "keys", key, value: unsealedRecord(RECORD_TYPE.keyReference, body) };
}
