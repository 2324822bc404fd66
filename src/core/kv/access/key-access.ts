import { compareBytes, equalBytes, hasBytesAt, prefixEnd } from "../../base/bytes.ts";
import { KEY_BYTES_MAX } from "../../base/limits.ts";
import type { KeyInterval } from "../key-record.ts";

/** The order is part of the data format: append only. */
export const ACCESSES = ["read", "write", "read-write"] as const;

/** The keys that a request reads or writes. */
export interface KeyAccess extends KeyInterval {
  readonly access: (typeof ACCESSES)[number];
}

/** Permission to access these keys, use leases, write all keys, take backups or administer the cluster. */
export type Access = readonly KeyAccess[] | "leases" | "all-keys" | "backup" | "admin";

/** Access to a single key. */
export function keyAccess(access: KeyAccess["access"], key: Uint8Array): KeyAccess {
  // The key's immediate successor.
  const end = new Uint8Array(key.length + 1);
  end.set(key);
  return { access, start: key, end };
}

/** A write also reads its key if it returns the previous record, or has a condition. */
export function writeAccess(write: {
  readonly key: Uint8Array;
  readonly previous: boolean;
  readonly condition?: object;
}): KeyAccess {
  return keyAccess(write.previous || write.condition !== undefined ? "read-write" : "write", write.key);
}

/** Whether the interval contains exactly one possible key. */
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
