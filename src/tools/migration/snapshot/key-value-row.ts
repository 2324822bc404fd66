import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { etcdLeaseId } from "../../../core/kv/lease-id.ts";
import type { StoredStream } from "../../../node/storage/offline/stored-stream.ts";
import type { NewRow } from "../bolt/bolt-writer.ts";
import type { RowPage } from "./row-pages.ts";

/** The `KeyValue` field tags from etcd.proto. */
const TAG = { key: 0x0a, create: 0x10, mod: 0x18, version: 0x20, value: 0x2a, lease: 0x30 };
const NO_LEASE: readonly number[] = [];

/** A record, with the location of its value in a stream. Stored as an array to keep the index compact. */
export type Placed = readonly [
  modRevision: number,
  createRevision: number,
  version: number,
  valueAt: number,
  valueBytes: number,
  leaseId: number,
  wideLeaseId?: string,
];

/** A tombstone's `KeyValue` contains only the key. */
export const NO_RECORD: Placed = [0, 0, 0, 0, 0, 0];

export function placed(record: KeyRecord, page: RowPage): Placed {
  const { modRevision, createRevision, version, value, leaseId, wideLeaseId } = record;
  const numbers = [
    modRevision,
    createRevision,
    version,
    page.offsetOf(value),
    value.length,
    leaseId,
  ] as const;
  return wideLeaseId === undefined ? numbers : [...numbers, wideLeaseId];
}

export function withLease(
  [modRevision, createRevision, version, at, bytes]: Placed,
  leaseId: number,
): Placed {
  return [modRevision, createRevision, version, at, bytes, leaseId];
}

/**
 * A row of the `key` bucket, whose value goes from the stream straight into its page. The general codec would have to read the
 * value to learn the row's length, and would copy it twice.
 */
export class KeyValueRow implements NewRow {
  readonly key: Uint8Array;
  readonly valueBytes: number;
  readonly #userKey: string;
  readonly #record: Placed;
  readonly #lease: readonly number[];
  readonly #stream: StoredStream;

  /** `userKey` is as returned by `keyText`. */
  constructor(key: Uint8Array, userKey: string, record: Placed, stream: StoredStream) {
    const [modRevision, createRevision, version, , valueBytes, leaseId, wideLeaseId] = record;
    this.key = key;
    this.#userKey = userKey;
    this.#record = record;
    this.#lease = leaseId === 0 ? NO_LEASE : leaseField(etcdLeaseId({ leaseId, wideLeaseId }));
    this.#stream = stream;
    const numbers = fieldBytes(createRevision) + fieldBytes(modRevision) + fieldBytes(version);
    const arrays = fieldBytes(userKey.length) + userKey.length + fieldBytes(valueBytes) + valueBytes;
    this.valueBytes = numbers + arrays + this.#lease.length;
  }

  writeValue(target: Uint8Array, start: number): void {
    const [modRevision, createRevision, version, valueAt, valueBytes] = this.#record;
    const key = this.#userKey;
    let at = putField(target, start, TAG.key, key.length);
    for (let index = 0; index < key.length; index++) target[at++] = key.charCodeAt(index);
    at = putField(target, at, TAG.create, createRevision);
    at = putField(target, at, TAG.mod, modRevision);
    at = putField(target, at, TAG.version, version);
    at = putField(target, at, TAG.value, valueBytes);
    at += this.#stream.read(valueAt, target.subarray(at, at + valueBytes)).length;
    for (const byte of this.#lease) target[at++] = byte;
  }
}

function leaseField(id: bigint): number[] {
  const bytes = [TAG.lease];
  for (let rest = BigInt.asUintN(64, id); rest > 0n; rest >>= 7n)
    bytes.push(Number(rest & 0x7fn) | (rest > 0x7fn ? 0x80 : 0));
  return bytes;
}

/** The size of a tag and a varint. Zero-valued fields are omitted. */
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
