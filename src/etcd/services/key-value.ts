import type { KeyRecord } from "../../kv/key-record.ts";
import type { KeyValue } from "../protocol/messages.generated.ts";

export function keyValueOf(key: Uint8Array, record: KeyRecord): KeyValue {
  const { createRevision, modRevision, version, value, leaseId } = record;
  return { key, createRevision, modRevision, version, value, lease: BigInt(leaseId) };
}

/** etcd's lease ids have 64 bits. Undefined for one that no lease of kvd can have. */
export function leaseIdOf(id: bigint): number | undefined {
  return id > 0n && id <= Number.MAX_SAFE_INTEGER ? Number(id) : undefined;
}
