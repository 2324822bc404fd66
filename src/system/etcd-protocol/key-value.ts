import { randomInt } from "node:crypto";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { etcdLeaseId } from "../../core/kv/lease-id.ts";
import type { KeyValue } from "./messages.generated.ts";

export function keyValueOf(key: Uint8Array, record: KeyRecord): KeyValue {
  const { createRevision, modRevision, version, value } = record;
  return { key, createRevision, modRevision, version, value, lease: etcdLeaseId(record) };
}

/**
 * kvd normally assigns IDs from 1, but CoreDNS uses an ID's low 32 bits as an upper bound for a TTL, so they must be
 * large. The id has 14 digits at most, since Lua's JSON rounds a longer number.
 */
export function randomLeaseId(): number {
  return randomInt(1, 2 ** 14) * 2 ** 32 + randomInt(2 ** 24, 2 ** 31);
}
