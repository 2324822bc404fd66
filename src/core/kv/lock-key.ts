import type { KeyRecord } from "./key-record.ts";
import { keyText } from "./key-text.ts";

/** A lock key is NAME/LEASE, with the lease id in this many hexadecimal digits. */
export const LEASE_DIGITS = 16;
const SUFFIX = new RegExp(`^/[0-9a-f]{${LEASE_DIGITS}}$`);

/** The lease id in the name of a lock key. Undefined for other keys, such as those of etcd's locks, whose ids are larger. */
export function leaseInKey(key: Uint8Array): number | undefined {
  const suffix = keyText(key.subarray(-LEASE_DIGITS - 1));
  const leaseId = SUFFIX.test(suffix) ? Number.parseInt(suffix.slice(1), 16) : 0;
  return leaseId > 0 && Number.isSafeInteger(leaseId) ? leaseId : undefined;
}

/**
 * Whether this is a lock key that was overwritten without its lease, and has thereby left the lock's queue. A key that was
 * written only once cannot have left it, whatever its name.
 */
export function isOverwrittenLock(key: Uint8Array, record: KeyRecord | undefined): boolean {
  const leaseId = leaseInKey(key);
  return leaseId !== undefined && record !== undefined && record.version > 1 && record.leaseId !== leaseId;
}
