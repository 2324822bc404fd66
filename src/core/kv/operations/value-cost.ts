// A slot's results and changes are in memory together, on every member and at each replay. So each operation declares what the
// stored values that it uses can take, and the leader fills a slot only up to `SLOT_BYTES_MAX`.

/** An upper bound on the size of a key's value; 0 if it has none. */
export type SizeOf = (key: Uint8Array) => number;

/** How often a value is in memory: as read; also in a reply; or in the draft, the unflushed changes and their flush. */
export const COPIES = { read: 1, returned: 2, written: 3 } as const;

/** The `valueCost` of an operation that reads no value. */
export const READS_NO_VALUE = (): number => 0;
