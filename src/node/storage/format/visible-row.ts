// A state may be saved while a large range delete is in progress (`core/kv/clearings.ts`). A node that starts from it
// finishes the delete. Every other reader reads it through this file, and sees the delete as finished.

import type { Crypto } from "../../../core/base/seams.ts";
import { isCovered } from "../../../core/kv/clearings.ts";
import type { Row } from "../../../core/kv/slot-effects.ts";
import type { KeyRow, MachineMeta, ReplacedRow } from "../../../core/kv/state.ts";
import type { StoredRow } from "./snapshot-chunks.ts";
import { decodeStoredRow } from "./stored-row.ts";

/** Like `decodeStoredRow`, but a key that counts as deleted has no record. `machine` belongs to the same state. */
export function visibleRow(crypto: Crypto, machine: MachineMeta, stored: StoredRow): Row | ReplacedRow {
  const row = decodeStoredRow(crypto, stored);
  return row.table === "keys" ? visibleKey(machine, row) : row;
}

export function visibleKey({ clearings }: MachineMeta, row: KeyRow): KeyRow {
  const isGone = clearings && row.record && isCovered(clearings, row.key, row.record);
  return isGone ? { ...row, record: undefined } : row;
}

/** The revision above which the saved history includes every change of the visible keys. */
export function visibleCompacted({ clearings, compacted, revision }: MachineMeta): number {
  return clearings === undefined ? compacted : revision;
}
