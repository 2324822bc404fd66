import { compareBytes, concatBytes, keyAfter } from "../../core/base/bytes.ts";
import { KEY_BYTES_MAX } from "../../core/base/limits.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";

/** An etcd key range: no `rangeEnd` means a single key, and one zero byte means all keys from `key` onward. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** Undefined if the range ends at or before its start. etcd allows such a range, and kvd refuses it. */
export function intervalOf({ key, rangeEnd }: KeyRange): KeyInterval | undefined {
  if (rangeEnd.length === 0) return withinLimit(key, keyAfter(key));
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return withinLimit(key, undefined);
  return isBelow(key, rangeEnd) ? withinLimit(key, rangeEnd) : undefined;
}

/** Whether the range is a single key of valid length. A longer key is read as an interval that is always empty. */
export function isOneKey({ key, rangeEnd }: KeyRange): boolean {
  return rangeEnd.length === 0 && key.length <= KEY_BYTES_MAX;
}

/** Returns an equivalent interval whose bounds are within the store's limit of the maximum key length plus one. */
function withinLimit(start: Uint8Array, end: Uint8Array | undefined): KeyInterval {
  const cut = (bound: Uint8Array, lastByte: number): Uint8Array =>
    bound.length <= KEY_BYTES_MAX
      ? bound
      : concatBytes([bound.subarray(0, KEY_BYTES_MAX), Uint8Array.of(lastByte)]);
  // The last bytes differ, so that the end stays above the start.
  return { start: cut(start, 0), end: end && cut(end, 1) };
}

export function isBelow(key: Uint8Array, end: Uint8Array | undefined): boolean {
  return end === undefined || compareBytes(key, end) < 0;
}

export function overlap(left: KeyInterval | undefined, right: KeyInterval): boolean {
  return left !== undefined && isBelow(left.start, right.end) && isBelow(right.start, left.end);
}
