// A slot's results and changes are in memory together, on every member and at each replay. So each operation declares what the
// stored values that it uses can take, and the leader fills a slot only up to `SLOT_BYTES_MAX`.

import { VALUE_BYTES_MAX } from "../../base/limits.ts";

/** An upper bound on the size of a key's value; 0 if it has none. */
export type SizeOf = (key: Uint8Array) => number;

/** How often a value is in memory: as read; also in a reply; or in the draft, the unflushed changes and their flush. */
export const COPIES = { read: 1, returned: 2, written: 3 } as const;

/** The `valueCost` of an operation that reads no value. */
export const READS_NO_VALUE = (): number => 0;

/**
 * Looking up a size can take as long as copying the value. This stops once the sizes add up to `bytesMax`, and assumes the largest
 * from then on.
 */
export function sizesUpTo(bytesMax: number, sizeOf: SizeOf): SizeOf {
  let total = 0;
  return (key) => {
    const bytes = total > bytesMax ? VALUE_BYTES_MAX : sizeOf(key);
    total += bytes;
    return bytes;
  };
}
