import type { IntervalOptions, LifetimeOptions } from "../../../client/options.ts";
import type { RangePage } from "../../../client/replies.ts";
import { keyAfter, prefixEnd } from "../../../core/base/bytes.ts";
import { KEY_BYTES_MAX, TTL_MS_MAX, TTL_MS_MIN, VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import type { KeyAccess } from "../../../core/kv/access/key-access.ts";
import type { KeyInterval, KeyRecord } from "../../../core/kv/key-record.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { badRequest, tooLarge } from "./http-error.ts";
import type { Fields } from "./parameters.ts";

type RangeItem = RangePage["items"][number];

/** Validates a record's key. Throws a 400 or 413. */
export function checkedKey(key: Uint8Array | undefined, where: string): Uint8Array {
  if (key === undefined) throw badRequest(`no key specified; ${where}`);
  if (key.length === 0) throw badRequest("the key is empty; keys have at least 1 byte");
  if (key.length > KEY_BYTES_MAX) throw tooLarge("key", key.length, KEY_BYTES_MAX);
  return key;
}

export function checkedValue(value: Uint8Array): Uint8Array {
  if (value.length > VALUE_BYTES_MAX) throw tooLarge("value", value.length, VALUE_BYTES_MAX);
  return value;
}

export function touchKey(access: "read" | "write", key: Uint8Array): KeyAccess {
  return { access, start: key, end: keyAfter(key) };
}

/** Parses a range from `prefix`, or `start` and `end`, defaulting to all keys. `after` is an exclusive start. */
export function intervalField(fields: Fields): KeyInterval & { readonly isNamed: boolean } {
  const prefix = fields.bytes("prefix");
  const start = fields.bytes("start");
  const end = fields.bytes("end");
  if (prefix !== undefined && (start ?? end) !== undefined)
    throw badRequest("prefix cannot be combined with start or end");
  const first = prefix ?? start ?? new Uint8Array();
  const after = fields.bytes("after");
  return {
    start: after === undefined || Buffer.compare(after, first) < 0 ? first : keyAfter(after),
    end: prefix === undefined ? end : prefixEnd(prefix),
    isNamed: (prefix ?? start ?? end) !== undefined,
  };
}

/** Like `intervalField`, but `key` may name a single key instead. */
export function keyOrInterval(fields: Fields): KeyInterval & { readonly isNamed: boolean } {
  const key = fields.bytes("key");
  if (key === undefined) return intervalField(fields);
  const other = ["prefix", "start", "end", "after"].find((name) => fields.bytes(name) !== undefined);
  if (other !== undefined) throw badRequest(`key cannot be combined with ${other}`);
  return { start: checkedKey(key, ""), end: keyAfter(key), isNamed: true };
}

/** An empty prefix or start usually comes from an unset variable, so a request that changes such a range needs `all`. */
export function refuseEmptyBound(fields: Fields, isAll: boolean | undefined, flag: string): void {
  const empty = ["prefix", "start"].find((name) => fields.bytes(name)?.length === 0);
  if (empty !== undefined && !isAll)
    throw badRequest(
      `${empty} is empty, so the range begins at the first key of the store; add ${flag} if you intend that`,
    );
}

export function intervalOptions({ start, end }: KeyInterval): IntervalOptions {
  return { start, ...(end && { end }) };
}

/** A key's lifetime, from `ttl`, `lease` and `keep_ttl`. */
export function lifetimeField(fields: Lifetimes): LifetimeOptions {
  const ttlMs = fields.duration("ttl", TTL_MS_MAX, TTL_MS_MIN);
  const leaseId = fields.lease("lease");
  const keepTtl = fields.flag("keep_ttl") === true;
  if ([ttlMs !== undefined || keepTtl, leaseId !== undefined].every(Boolean))
    throw badRequest("lease and ttl or keep_ttl are mutually exclusive; specify one");
  if (keepTtl) return { keepTtl, ...(ttlMs === undefined ? {} : { ttlMs }) };
  if (ttlMs !== undefined) return { ttlMs };
  return leaseId === undefined ? {} : { leaseId };
}

export interface Lifetimes {
  duration(name: string, msMax: number, msMin?: number): number | undefined;
  lease(name: string): number | undefined;
  flag(name: string): boolean | undefined;
}

/** The TTL to use if the operation creates the key. */
export function newTtlField(fields: Pick<Lifetimes, "duration">): { readonly ttlMs?: number } {
  const ttlMs = fields.duration("ttl", TTL_MS_MAX, TTL_MS_MIN);
  return ttlMs === undefined ? {} : { ttlMs };
}

/** The JSON representation of a record. */
export function itemOf(key: Uint8Array, record: KeyRecord): Readonly<Record<string, unknown>> {
  return { ...jsonBytes("key", key), ...jsonBytes("value", record.value), ...headOf(record) };
}

/** The previous record of a change. */
export function previousItem(key: Uint8Array, record: KeyRecord | undefined): unknown {
  return record === undefined ? null : itemOf(key, record);
}

/** A range result record. The value is omitted for keys-only requests. */
export function listedItem(
  { key, record, timeLeftMs }: RangeItem,
  keysOnly: boolean,
): Readonly<Record<string, unknown>> {
  const item = keysOnly ? { ...jsonBytes("key", key), ...headOf(record) } : itemOf(key, record);
  return { ...item, ttl_ms: timeLeftMs ?? null };
}

/** A record without its value. */
export function headOf(record: KeyRecord): Readonly<Record<string, unknown>> {
  return {
    revision: record.modRevision,
    create_revision: record.createRevision,
    version: record.version,
    lease: record.leaseId === 0 ? null : record.leaseId,
    ...(record.wideLeaseId && { etcd_lease: record.wideLeaseId }),
  };
}
