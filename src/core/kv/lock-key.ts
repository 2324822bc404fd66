// A lock is a queue of keys, each named after the lock and after the lease that it is attached to. kvd writes the lease id as
// 16 hexadecimal digits. etcd and its clients write it without padding.

import { concatBytes, prefixEnd } from "../base/bytes.ts";
import type { KeyInterval, KeyRecord } from "./key-record.ts";
import { keyText, textBytes } from "./key-text.ts";
import { etcdLeaseId, type LeaseIds } from "./lease-id.ts";

const LEASE_DIGITS = 16;
const PADDED = new RegExp(`^/[0-9a-f]{${LEASE_DIGITS}}$`);
/** A gateway of 0.13.0 writes such a key for a moment, when it releases a lock without a token. */
const RELEASE_MARK = /\/r-[0-9a-f]{14}$/;
const SLASH = 0x2f;

/** The key with which a lease queues for a lock. */
export function lockKey(name: Uint8Array, leaseId: number): Uint8Array {
  return concatBytes([name, textBytes(`/${padded(leaseId)}`)]);
}

/** The same for etcd's API. A `revision` sets the key apart from those that the lease has used before. */
export function etcdLockKey(name: Uint8Array, lease: bigint, revision?: number): Uint8Array {
  return concatBytes([name, textBytes(`/${lease.toString(16)}${revision ? `.${revision}` : ""}`)]);
}

/** The name of the lock that this key holds or waits for. Undefined for every other key. */
export function lockOf(key: Uint8Array, lease: LeaseIds): Uint8Array | undefined {
  const slash = lease.leaseId === 0 ? -1 : key.lastIndexOf(SLASH);
  if (slash < 0) return undefined;
  const id = keyText(key.subarray(slash + 1));
  const isNamed =
    id === padded(lease.leaseId) || id.replace(/\.\d+$/, "") === etcdLeaseId(lease).toString(16);
  return isNamed ? key.subarray(0, slash) : undefined;
}

/** The keys of one queue. */
export interface QueueKeys extends KeyInterval {
  /** etcd also waits for every other key below the name, such as those of nested locks. So must its API. */
  readonly isEtcd: boolean;
}

/** The range in which a lock has its keys. A lease id can be negative in etcd. */
export function queueKeys(name: Uint8Array, isEtcd = false): QueueKeys {
  const below = (text: string): Uint8Array => concatBytes([name, textBytes(`/${text}`)]);
  return isEtcd
    ? { start: below(""), end: prefixEnd(below("")), isEtcd }
    : { start: below("-"), end: below("g"), isEtcd };
}

/** Whether a key of that range is in the queue. */
export function isQueued({ start, isEtcd }: QueueKeys, key: Uint8Array, record: LeaseIds): boolean {
  if (isEtcd) return !RELEASE_MARK.test(keyText(key));
  return lockOf(key, record)?.length === start.lastIndexOf(SLASH);
}

/** The lease id in a key that `lockKey` could have made. Replaying the log depends on this rule. */
export function leaseInKey(key: Uint8Array): number | undefined {
  const suffix = keyText(key.subarray(-LEASE_DIGITS - 1));
  const leaseId = PADDED.test(suffix) ? Number.parseInt(suffix.slice(1), 16) : 0;
  return leaseId > 0 && Number.isSafeInteger(leaseId) ? leaseId : undefined;
}

/**
 * Whether such a key was overwritten without its lease, and has thereby left the lock's queue. A key that was written only
 * once cannot have left it, whatever its name.
 */
export function isOverwrittenLock(
  key: Uint8Array,
  record: Pick<KeyRecord, "version" | "leaseId"> | undefined,
): boolean {
  const leaseId = leaseInKey(key);
  return leaseId !== undefined && record !== undefined && record.version > 1 && record.leaseId !== leaseId;
}

function padded(leaseId: number): string {
  return leaseId.toString(16).padStart(LEASE_DIGITS, "0");
}
