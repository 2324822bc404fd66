import { compareBytes } from "../../base/bytes.ts";
import { keyAfter } from "../../client/arguments/key-bytes.ts";
import type { KeyInterval } from "../../kv/key-record.ts";

/** How etcd names keys: no `rangeEnd` means one key, and a single zero byte means every key from `key` on. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** Undefined if the range ends at or before its start. etcd allows such a range, and kvd refuses it. */
export function intervalOf({ key, rangeEnd }: KeyRange): KeyInterval | undefined {
  if (rangeEnd.length === 0) return { start: key, end: keyAfter(key) };
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return { start: key, end: undefined };
  return isBelow(key, rangeEnd) ? { start: key, end: rangeEnd } : undefined;
}

/** The interval as options of the client library. */
export function boundsOf({ start, end }: KeyInterval): { start: Uint8Array; end?: Uint8Array } {
  return end === undefined ? { start } : { start, end };
}

export function isBelow(key: Uint8Array, end: Uint8Array | undefined): boolean {
  return end === undefined || compareBytes(key, end) < 0;
}

export function overlap(left: KeyInterval, right: KeyInterval): boolean {
  return isBelow(left.start, right.end) && isBelow(right.start, left.end);
}
