import { compareBytes } from "../../base/bytes.ts";

/** Merges the present keys with the tombstones, ascending. A deleted key comes with the revision of its delete. */
export function* knownKeys<Content>(
  present: Iterable<readonly [Uint8Array, Content]>,
  tombstones: Iterable<readonly [Uint8Array, number]>,
): Iterable<readonly [Uint8Array, Content | number]> {
  const deleted = tombstones[Symbol.iterator]();
  try {
    let next = deleted.next();
    for (const item of present) {
      for (; next.done !== true; next = deleted.next()) {
        const order = compareBytes(next.value[0], item[0]);
        if (order > 0) break;
        // A key that was created again may still have a compacted tombstone.
        if (order < 0) yield next.value;
      }
      yield item;
    }
    for (; next.done !== true; next = deleted.next()) yield next.value;
  } finally {
    deleted.return?.();
  }
}
