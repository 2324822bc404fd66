import { Bound } from "../../base/bounds.ts";
import { VALUE_BYTES_MAX } from "../../base/limits.ts";
import type { KeyRecord } from "../key-record.ts";
import type { Scope } from "./shard.ts";
import { isInScope } from "./shard.ts";

/** Maximum bytes scanned per iteration. */
const SEEN_BYTES_MAX = 8 * 1024 * 1024;
/** The most that a walk reads. Two values can follow the limit. */
export const WALK_BYTES_MAX = SEEN_BYTES_MAX + 2 * VALUE_BYTES_MAX;
/** The rows that a command scans. Its result depends on this, so it is the same on every node and in every release. */
const COMMAND_ROWS = new Bound(4_000);

/**
 * Passes the rows in `scope` to `take`, which returns false to defer a row. Most rows may belong to other shards, so
 * the limits apply to rows scanned rather than rows accepted. Returns the resume key, or undefined at the end.
 */
export function walkScope(
  rows: Iterable<readonly [Uint8Array, KeyRecord]>,
  scope: Scope,
  take: (key: Uint8Array, record: KeyRecord) => boolean,
  rowsMax: Bound,
): Uint8Array | undefined {
  let seen = 0;
  let bytes = 0;
  for (const [key, record] of rows) {
    if (rowsMax.isReachedBy(seen++) || bytes > SEEN_BYTES_MAX) return key;
    if (isInScope(key, scope) && !take(key, record)) return key;
    bytes += record.value.length;
  }
  return undefined;
}

/** Returns up to `limit` keys in `scope`, and the resume key. */
export function keysInScope(
  rows: Iterable<readonly [Uint8Array, KeyRecord]>,
  scope: Scope,
  limit: number,
): { readonly keys: readonly Uint8Array[]; readonly nextKey: Uint8Array | undefined } {
  const keys: Uint8Array[] = [];
  const nextKey = walkScope(
    rows,
    scope,
    (key) => {
      if (keys.length === limit) return false;
      keys.push(key);
      return true;
    },
    COMMAND_ROWS,
  );
  return { keys, nextKey };
}
