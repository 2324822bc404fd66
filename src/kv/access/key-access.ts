import { compareBytes, equalBytes, hasBytesAt, prefixEnd } from "../../base/bytes.ts";
import { KEY_BYTES_MAX } from "../../base/limits.ts";
import type { KeyInterval } from "../key-record.ts";

/** The keys that a request reads or writes. */
export interface KeyAccess extends KeyInterval {
  readonly access: "read" | "write";
}

/** The right to access these keys, to use leases, to write every key, or the rights of an admin. */
export type Access = readonly KeyAccess[] | "leases" | "all-keys" | "admin";

/** The access to one key. */
export function keyAccess(access: KeyAccess["access"], key: Uint8Array): KeyAccess {
  // The smallest key above it: nothing lies between.
  const end = new Uint8Array(key.length + 1);
  end.set(key);
  return { access, start: key, end };
}

/** Whether the interval starts with a possible key, and can hold no other. */
export function isOneKey({ start, end }: KeyInterval): boolean {
  if (start.length === 0 || start.length > KEY_BYTES_MAX) return false;
  return end?.length === start.length + 1 && end.at(-1) === 0 && hasBytesAt(end, 0, start);
}

/** Whether all keys of the interval start with the prefix. */
export function isWithin(prefix: Uint8Array, { start, end }: KeyInterval): boolean {
  if (prefix.length === 0) return true;
  if (!equalBytes(start.subarray(0, prefix.length), prefix)) return false;
  const last = prefixEnd(prefix);
  return last === undefined || (end !== undefined && compareBytes(end, last) <= 0);
}
