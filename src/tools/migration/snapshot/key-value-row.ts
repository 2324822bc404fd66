import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { etcdLeaseId } from "../../../core/kv/lease-id.ts";
import type { NewRow } from "../bolt/bolt-writer.ts";

/** The tags of a `KeyValue` in etcd.proto. */
const TAG = { key: 0x0a, create: 0x10, mod: 0x18, version: 0x20, value: 0x2a, lease: 0x30 };

/** A record whose value is read only when it is written. */
export interface LazyRecord extends Omit<KeyRecord, "value" | "wideLeaseId"> {
  readonly wideLeaseId: string | undefined;
  readonly valueBytes: number;
  readonly value: () => Uint8Array;
}

/**
 * A row of the bucket `key`. Without a record it stands for a delete. The general codec would have to encode each `KeyValue` to
 * learn its length, and would copy the value twice.
 */
export function keyValueRow(rowKey: Uint8Array, key: Uint8Array, record: LazyRecord | undefined): NewRow {
  const lease = record === undefined || record.leaseId === 0 ? NO_LEASE : leaseField(etcdLeaseId(record));
  const { createRevision = 0, modRevision = 0, version = 0, valueBytes = 0 } = record ?? {};
  const numberBytes = fieldBytes(createRevision) + fieldBytes(modRevision) + fieldBytes(version);
  return {
    key: rowKey,
    valueBytes:
      fieldBytes(key.length) + key.length + numberBytes + fieldBytes(valueBytes) + valueBytes + lease.length,
    writeValue(target, start) {
      let at = putField(target, start, TAG.key, key.length);
      target.set(key, at);
      at = putField(target, at + key.length, TAG.create, createRevision);
      at = putField(target, at, TAG.mod, modRevision);
      at = putField(target, at, TAG.version, version);
      at = putField(target, at, TAG.value, valueBytes);
      if (record !== undefined) target.set(record.value(), at);
      if (lease.length > 0) target.set(lease, at + valueBytes);
    },
  };
}

const NO_LEASE: readonly number[] = [];

function leaseField(id: bigint): number[] {
  const bytes = [TAG.lease];
  for (let rest = BigInt.asUintN(64, id); rest > 0n; rest >>= 7n)
    bytes.push(Number(rest & 0x7fn) | (rest > 0x7fn ? 0x80 : 0));
  return bytes;
}

/** Of a tag and a varint. A field with 0 is left out. */
function fieldBytes(number: number): number {
  let bytes = number === 0 ? 0 : 2;
  for (let limit = 0x80; number >= limit; limit *= 0x80) bytes++;
  return bytes;
}

/** Returns the offset after the field. */
function putField(target: Uint8Array, start: number, tag: number, number: number): number {
  if (number === 0) return start;
  let [at, rest] = [start, number];
  target[at++] = tag;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) target[at++] = (rest % 0x80) | 0x80;
  target[at++] = rest;
  return at;
}
