import { compareBytes, concatBytes } from "../base/bytes.ts";
import { isTombstone } from "./history/known-keys.ts";
import type { MustPause } from "./pausable.ts";
import type { KnownKeys } from "./state.ts";

const ZERO_BYTE = new Uint8Array(1);

/** Keys and their content, in key order. An undefined item means that no cursor is open and the caller should pause. */
export type Scanned<Content> = Iterable<readonly [Uint8Array, Content] | undefined>;

/**
 * Merges the slot's own changes over the keys that `read` returns, starting at `first`. `own` is sorted, and a row
 * without a record is a deleted key.
 */
export function* scan<Content extends object>(
  first: Uint8Array,
  read: (start: Uint8Array) => KnownKeys<Content>,
  own: readonly { readonly key: Uint8Array; readonly record: Content | undefined }[],
  mustPause: MustPause,
): Scanned<Content> {
  let next = 0;
  for (let start: Uint8Array | undefined = first; start !== undefined;) {
    const stored: KnownKeys<Content> = read(start);
    start = undefined;
    for (const [key, content] of stored) {
      let isChanged = false;
      for (let row = own[next]; row !== undefined && !isChanged; row = own[++next]) {
        const order = compareBytes(row.key, key);
        if (order > 0) break;
        if (row.record !== undefined) yield [row.key, row.record];
        isChanged = order === 0;
      }
      if (!isChanged && !isTombstone(content)) yield [key, content];
      if (!mustPause()) continue;
      start = concatBytes([key, ZERO_BYTE]);
      break;
    }
    if (start !== undefined) yield undefined;
  }
  for (const { key, record } of own.slice(next)) if (record !== undefined) yield [key, record];
}
