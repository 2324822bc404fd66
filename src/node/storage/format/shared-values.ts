import { hasRule } from "../../../core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { FieldReader, LayoutError } from "../../../core/base/layout.ts";
import { EVENT_ROW_BYTES_MAX } from "../../../core/base/limits.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { ChangeRecord } from "../../../core/kv/history/change-record.ts";
import { EMPTY_ROW_BYTES, readEvent } from "../../../core/kv/history/event-layout.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import type { StateMark } from "../snapshot.ts";
import { addChecksum } from "./record.ts";
import { encodeReference } from "./reference-rows.ts";
import { readChunk, readRevision, userKey } from "./schema.ts";
import type { StoredRow } from "./snapshot-chunks.ts";
import { stateOperation } from "./state-operation.ts";
import { isSoundRow } from "./stored-row.ts";

// A key's latest change contains its full record. A snapshot therefore stores a large value only once: it flags the
// change row with `holdsKey`, and the reader derives the key row from it on the fly. A reader therefore keeps nothing
// in memory, and its users see whole records. Small values are repeated, because their keys would arrive in the order
// of their changes, and each would dirty a page of the new state.

/** Releases before 0.5.0 do not support the flag, and reject a manifest with this cluster version. */
export function mayShareValues({ machine }: StateMark): boolean {
  return hasRule(machine.clusterVersion, "shared-values");
}

/** Whether a snapshot shares the value of the change at this offset of its row, if the key refers to that change. */
export function isShared({ key, record }: Pick<ChangeRecord, "key" | "record">, offset: number): boolean {
  return (
    offset === EMPTY_ROW_BYTES &&
    record !== undefined &&
    key.length + record.value.length > EVENT_ROW_BYTES_MAX
  );
}

/** The first change in a complete change row, as views. Throws LayoutError. */
export function firstChange(row: Uint8Array): ChangeRecord {
  return readEvent(new FieldReader(row).seek(EMPTY_ROW_BYTES));
}

/** Throws LayoutError. */
export function verifyRows(crypto: Crypto, rows: readonly StoredRow[]): void {
  for (const row of rows)
    if (!isSoundRow(crypto, row)) throw new LayoutError(`a record of its ${row.table} failed verification`);
}

/** Verifies the rows of a snapshot, and adds the keys that they hold. Throws LayoutError. */
export function wholeRows(crypto: Crypto, rows: readonly StoredRow[]): StoredRow[] {
  verifyRows(crypto, rows);
  const whole: StoredRow[] = [];
  for (const row of rows) {
    const { table, key, value, holdsKey } = row;
    whole.push({ table, key, value });
    if (holdsKey === true) whole.push(wholeKeyRow(crypto, row));
  }
  return whole;
}

/** Extracts the key row, with its full record, from an intact change row. Throws LayoutError. */
export function wholeKeyRow(crypto: Crypto, row: StoredRow): StoredRow {
  const { key, record } = heldKey(row);
  const sealed = stateOperation(crypto, ROOT_GROUP, { table: "keys", key, record }).value;
  return { table: "keys", key: userKey(ROOT_GROUP, key), value: sealed };
}

/** Like `wholeKeyRow`, but with a reference to the row, as a state stores it. */
export function referringKeyRow(crypto: Crypto, row: StoredRow): StoredRow {
  const held = heldKey(row);
  const key = userKey(ROOT_GROUP, held.key);
  const place = { revision: readRevision(row.key), part: readChunk(row.key), offset: EMPTY_ROW_BYTES };
  const value = encodeReference(held.record, place);
  addChecksum(crypto, key, value);
  return { table: "keys", key, value };
}

function heldKey({ table, value }: StoredRow): { readonly key: Uint8Array; readonly record: KeyRecord } {
  const change = table === "events" && value !== undefined ? firstChange(value) : undefined;
  if (change?.record === undefined) throw new LayoutError("a row is missing its key");
  return { key: change.key, record: change.record };
}
