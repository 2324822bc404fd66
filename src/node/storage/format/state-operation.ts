import { unreachable } from "../../../core/base/assert.ts";
import { type GroupId, ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { encodeExecuted } from "../../../core/kv/exactly-once/executed-layout.ts";
import { encodeEvents } from "../../../core/kv/history/event-layout.ts";
import {
  encodeCount,
  encodeExpiry,
  encodeKeyRecord,
  encodeLease,
  encodePrincipal,
} from "../../../core/kv/row-bodies.ts";
import type { Row } from "../../../core/kv/slot-effects.ts";
import type { ReplacedRow } from "../../../core/kv/state.ts";
import type { RowOperation } from "./record.ts";
import { addChecksum, labelRecord, RECORD_HEADER_BYTES, RECORD_TYPE, unsealedRecord } from "./record.ts";
import { eventKey, leaseKey, principalKey, type RowTable, slotKey, userKey } from "./schema.ts";
import { RECORD_TYPES } from "./stored-row.ts";

/** The operation that writes or deletes a state row. Its value is never modified afterward. */
export function stateOperation(crypto: Crypto, group: GroupId, row: Row | ReplacedRow): RowOperation {
  return withChecksum(crypto, unsealedOperation(group, row));
}

/** Adds the checksum to the operation's record, in place. */
export function withChecksum(crypto: Pick<Crypto, "crc32">, operation: RowOperation): RowOperation {
  if (operation.value !== undefined) addChecksum(crypto, operation.key, operation.value);
  return operation;
}

/** Like `stateOperation`, for a commit that adds the checksums. */
export function unsealedOperation(group: GroupId, row: Row | ReplacedRow): RowOperation {
  switch (row.table) {
    case "keys":
    case "replaced": {
      const key = userKey(group, row.key);
      const { record } = row;
      const value = record && encodeKeyRecord(record, RECORD_HEADER_BYTES);
      if (value !== undefined) labelRecord(RECORD_TYPE.key, value);
      return { table: row.table, key, value };
    }
    case "events": {
      const key = eventKey(group, row.revision, row.part);
      const value = row.encoded ?? encodeEvents(row.events);
      labelRecord(RECORD_TYPE.events, value);
      // Revisions only increase, and a state directory holds one group, so this is the table's last row.
      return { table: "events", key, value, isLast: group === ROOT_GROUP };
    }
    case "executed": {
      const key = slotKey(group, row.slot);
      const value = row.records && encodeExecuted(row.records, RECORD_HEADER_BYTES);
      if (value !== undefined) labelRecord(RECORD_TYPE.executed, value);
      return { table: "executed", key, value };
    }
    case "leases":
      return operationOf(row.table, leaseKey(group, row.id), row.lease && encodeLease(row.lease));
    case "expiries":
      return operationOf(row.table, userKey(group, row.key), row.expiry && encodeExpiry(row.expiry));
    case "principals":
      return operationOf(
        row.table,
        principalKey(group, row.id),
        row.principal && encodePrincipal(row.principal),
      );
    case "tombstones": {
      const body = row.revision === undefined ? undefined : encodeCount(row.revision);
      return operationOf(row.table, userKey(group, row.key), body);
    }
    case "audit":
    case "side":
      return operationOf(row.table, slotKey(group, row.id as Slot), row.body);
    default:
      return unreachable(row);
  }
}

/** This copies the body, so common row types are encoded directly after their header instead. */
function operationOf(table: RowTable, key: Uint8Array, body: Uint8Array | undefined): RowOperation {
  return { table, key, value: body && unsealedRecord(RECORD_TYPES[table], body) };
}
