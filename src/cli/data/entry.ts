import type { LifetimeOptions } from "../../client/options.ts";
import { jsonBytes } from "../syntax/key-text.ts";

/** A key with its value, and how long it lives: at most one of both times. */
export type Entry = readonly [key: Uint8Array, value: Uint8Array, lifetime: LifetimeOptions];

/** The line, without its end, that `entryOfLine` makes the same entry of. */
export function lineOfEntry([key, value, { ttlMs, leaseId }]: Entry): string {
  return JSON.stringify({
    ...jsonBytes("key", key),
    ...jsonBytes("value", value),
    ...(ttlMs === undefined ? {} : { ttl_ms: ttlMs }),
    ...(leaseId === undefined ? {} : { lease: leaseId }),
  });
}
