import { unreachable } from "../../core/base/assert.ts";
import { compareBytes, EMPTY_BYTES, equalBytes } from "../../core/base/bytes.ts";
import { type Slot, slot } from "../../core/base/ids.ts";
import { firstAtLeast } from "../../core/base/lists.ts";
import type { Principal } from "../../core/kv/access/principal.ts";
import { firstEventRow } from "../../core/kv/history/event-rows.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import type { ExecutedRecord, Row } from "../../core/kv/slot-effects.ts";
import {
  type AppliedState,
  type EventRow,
  type Expiry,
  FRESH_META,
  type Lease,
  type MachineMeta,
} from "../../core/kv/state.ts";
import type { StateStorage } from "../../node/storage/storage.ts";

/** A group's state rows as plain objects, for oracle comparisons or for running a state machine. */
export class StateRows implements AppliedState {
  watermark = slot(1);
  meta: MachineMeta = FRESH_META;
  /** Sorted by key. */
  readonly keys: (readonly [Uint8Array, KeyRecord])[] = [];
  readonly executed = new Map<Slot, readonly ExecutedRecord[]>();
  readonly leases = new Map<number, Lease>();
  readonly expiries = new Map<string, Expiry>();
  readonly principals = new Map<string, Principal>();
  readonly audit = new Map<number, Uint8Array>();
  readonly side = new Map<number, Uint8Array>();
  /** The revision of each key's tombstone. */
  readonly deleted = new Map<string, number>();
  /** Ascending. */
  readonly events: EventRow[] = [];

  /** Reads all rows of a state, as a node does. */
  static of(state: StateStorage | StateRows, watermark: Slot, meta: MachineMeta): StateRows {
    const rows = Object.assign(new StateRows(), { watermark, meta });
    const { recovered } = state;
    rows.keys.push(...state.range(EMPTY_BYTES, undefined));
    rows.events.push(...state.eventRows(0));
    for (const [key, revision] of state.tombstones(EMPTY_BYTES, undefined))
      rows.deleted.set(keyText(key), revision);
    for (const { slot, records } of recovered.executed()) rows.executed.set(slot, records);
    for (const { id, lease } of recovered.leases()) rows.leases.set(id, lease);
    for (const { key, expiry } of recovered.expiries()) rows.expiries.set(keyText(key), expiry);
    for (const { id, principal } of recovered.principals()) rows.principals.set(id, principal);
    for (const { id, body } of recovered.audit()) rows.audit.set(id, body);
    for (const { id, body } of recovered.side()) rows.side.set(id, body);
    return rows;
  }

  /** The data that a state machine loads at startup. */
  get recovered() {
    return {
      watermark: this.watermark,
      meta: this.meta,
      audit: () => ascending(this.audit).map(([id, body]) => ({ id, body })),
      side: () => ascending(this.side).map(([id, body]) => ({ id, body })),
      executed: () => ascending(this.executed).map(([slot, records]) => ({ slot, records })),
      leases: () => ascending(this.leases).map(([id, lease]) => ({ id, lease })),
      expiries: () => ascending(this.expiries).map(([text, expiry]) => ({ key: textBytes(text), expiry })),
      principals: () => ascending(this.principals).map(([id, principal]) => ({ id, principal })),
    };
  }

  write(row: Row): void {
    switch (row.table) {
      case "keys": {
        const added = row.record === undefined ? [] : [[row.key, row.record] as const];
        this.keys.splice(this.#indexOf(row.key), this.get(row.key) === undefined ? 0 : 1, ...added);
        return;
      }
      case "executed":
        return setRow(this.executed, row.slot, row.records);
      case "leases":
        return setRow(this.leases, row.id, row.lease);
      case "expiries":
        return setRow(this.expiries, keyText(row.key), row.expiry);
      case "principals":
        return setRow(this.principals, row.id, row.principal);
      case "audit":
      case "side":
        return setRow(this[row.table], row.id, row.body);
      case "tombstones":
        return setRow(this.deleted, keyText(row.key), row.revision);
      case "events":
        this.events.push({ table: "events", revision: row.revision, part: row.part, events: row.events });
        return;
      default:
        return unreachable(row);
    }
  }

  get(key: Uint8Array): KeyRecord | undefined {
    const row = this.keys[this.#indexOf(key)];
    return row !== undefined && equalBytes(row[0], key) ? row[1] : undefined;
  }

  range(start: Uint8Array, end: Uint8Array | undefined): (readonly [Uint8Array, KeyRecord])[] {
    return this.keys.slice(this.#indexOf(start), end && this.#indexOf(end));
  }

  readonly head = this.get;
  readonly heads = this.range;

  replaced(): [] {
    return [];
  }

  tombstone(key: Uint8Array): number | undefined {
    return this.deleted.get(keyText(key));
  }

  tombstones(start: Uint8Array, end: Uint8Array | undefined): (readonly [Uint8Array, number])[] {
    return ascending(this.deleted)
      .filter(([text]) => text >= keyText(start) && (end === undefined || text < keyText(end)))
      .map(([text, revision]) => [textBytes(text), revision]);
  }

  eventRows(from: number): EventRow[] {
    return this.events.slice(firstEventRow(this.events, from));
  }

  #indexOf(key: Uint8Array): number {
    return firstAtLeast(this.keys, 0, ([one]): number => compareBytes(one, key));
  }
}

export function ascending<Key extends string | number, Content>(
  table: ReadonlyMap<Key, Content>,
): [Key, Content][] {
  return [...table].sort(([left], [right]) => (left < right ? -1 : 1));
}

function setRow<Key, Content>(table: Map<Key, Content>, key: Key, content: Content | undefined): void {
  if (content === undefined) table.delete(key);
  else table.set(key, content);
}
