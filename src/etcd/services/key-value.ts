import { randomInt } from "node:crypto";
import type { KeyRecord } from "../../kv/key-record.ts";
import type { KeyValue } from "../protocol/messages.generated.ts";

/** The door never grants this id. In a transaction it stands for one that kvd cannot represent. */
export const UNKNOWN_LEASE_ID = Number.MAX_SAFE_INTEGER;

export function keyValueOf(key: Uint8Array, record: KeyRecord): KeyValue {
  const { createRevision, modRevision, version, value, leaseId } = record;
  return { key, createRevision, modRevision, version, value, lease: BigInt(leaseId) };
}

/** etcd's lease ids have 64 bits. Undefined for one that no lease of kvd can have. */
export function leaseIdOf(id: bigint): number | undefined {
  return id > 0n && id <= Number.MAX_SAFE_INTEGER ? Number(id) : undefined;
}

/** kvd would count from 1. But CoreDNS takes an id's low 32 bits as an upper bound for a TTL, so they must be large. */
export function randomLeaseId(): number {
  return randomInt(1, 2 ** 21 - 1) * 2 ** 32 + randomInt(2 ** 24, 2 ** 31);
}
