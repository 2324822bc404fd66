import { unreachable } from "../../../core/base/assert.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { decodeExecuted } from "../../../core/kv/exactly-once/executed-layout.ts";
import { decodeEvents } from "../../../core/kv/history/event-layout.ts";
import {
  decodeCount,
  decodeExpiry,
  decodeKeyRecord,
  decodeLease,
  decodePrincipal,
} from "../../../core/kv/row-bodies.ts";
import type { Row } from "../../../core/kv/slot-effects.ts";
import type { ReplacedRow } from "../../../core/kv/state.ts";
import { isSoundRecord, openRecord, RECORD_TYPE, type RecordType } from "./record.ts";
import {
  type RowTable,
  readChunk,
  readLeaseId,
  readPrincipalId,
  readRevision,
  readSlot,
  readUserKey,
} from "./schema.ts";
import type { StoredRow } from "./snapshot-chunks.ts";

export const RECORD_TYPES: Readonly<Record<RowTable, RecordType>> = {
  keys: RECORD_TYPE.key,
  executed: RECORD_TYPE.executed,
  leases: RECORD_TYPE.lease,
  expiries: RECORD_TYPE.expiry,
  principals: RECORD_TYPE.principal,
  events: RECORD_TYPE.events,
  tombstones: RECORD_TYPE.tombstone,
  replaced: RECORD_TYPE.key,
  audit: RECORD_TYPE.audit,
  side: RECORD_TYPE.side,
};

/** Whether the row is a deletion or passes verification for its key. */
export function isSoundRow(crypto: Crypto, { table, key, value }: StoredRow): boolean {
  return value === undefined || isSoundRecord(crypto, RECORD_TYPES[table], key, value);
}

/**
 * Decodes a row. Throws LayoutError if it fails verification, or if it deletes changes, which a Row cannot represent.
 */
export function decodeStoredRow(crypto: Crypto, stored: StoredRow): Row | ReplacedRow {
  const { table, key } = stored;
  const body = openRecord(crypto, RECORD_TYPES[table], key, stored.value);
  if (body === undefined && stored.value !== undefined) throw new LayoutError("a row failed verification");
  switch (table) {
    case "keys":
    case "replaced":
      return { table, key: readUserKey(key), record: body && decodeKeyRecord(body) };
    case "executed":
      return { table, slot: readSlot(key), records: body && decodeExecuted(body) };
    case "leases":
      return { table, id: readLeaseId(key), lease: body && decodeLease(body) };
    case "expiries":
      return { table, key: readUserKey(key), expiry: body && decodeExpiry(body) };
    case "principals":
      return { table, id: readPrincipalId(key), principal: body && decodePrincipal(body) };
    case "tombstones":
      return { table, key: readUserKey(key), revision: body && decodeCount(body) };
    case "audit":
    case "side":
      return { table, id: readSlot(key), body };
    case "events":
      if (body === undefined) throw new LayoutError("a change row has no body");
      return { table, revision: readRevision(key), part: readChunk(key), events: decodeEvents(body) };
    default:
      return unreachable(table);
  }
}
