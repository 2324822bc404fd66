import type { LifetimeOptions } from "../../client/options.ts";
import { jsonBytes } from "../../system/text/key-text.ts";

/** A key, its value, and optionally a TTL or a lease. */
export type ImportEntry = readonly [key: Uint8Array, value: Uint8Array, lifetime: LifetimeOptions];

/** Formats an entry as a line that `entryOfLine` reads back, without the terminator. */
export function lineOfEntry([key, value, { ttlMs, leaseId }]: ImportEntry): string {
  return JSON.stringify({
    ...jsonBytes("key", key),
    ...jsonBytes("value", value),
    ...(ttlMs === undefined ? {} : { ttl_ms: ttlMs }),
    ...(leaseId === undefined ? {} : { lease: leaseId }),
  });
}
