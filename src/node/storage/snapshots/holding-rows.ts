import { readChunk, readRevision } from "../format/schema.ts";

// The scan omits keys held by a change row. Checking the row itself would reread every large value in random order,
// from disk if the state is large. Instead, a fixed-size filter records the rows that held no key. A row absent from
// the filter definitely held its key. Other rows are reread.

const FILTER_BITS = 2 ** 23;
/** An odd number that spreads consecutive revisions. */
const SPREAD = 0x9e3779b1;

/** Can be sent to another thread. */
export interface HoldingRows {
  /** Rows below this revision existed when the scan started. */
  readonly below: number;
  readonly filter: Uint8Array;
}

export function newHoldingRows(below: number): HoldingRows {
  return { below, filter: new Uint8Array(FILTER_BITS / 8) };
}

/** The filter's bit for the change row with this key. */
export function bitOfRow(key: Uint8Array): number {
  return bitOf(readRevision(key), readChunk(key));
}

export function noteNotHolding({ filter }: HoldingRows, bits: readonly number[]): void {
  for (const bit of bits) filter[bit >> 3] = (filter[bit >> 3] as number) | (1 << (bit & 7));
}

/** Call once the scan has passed all changes. May return false negatives. */
export function surelyHolds({ below, filter }: HoldingRows, revision: number, part: number): boolean {
  const bit = bitOf(revision, part);
  return revision < below && ((filter[bit >> 3] as number) & (1 << (bit & 7))) === 0;
}

function bitOf(revision: number, part: number): number {
  return (Math.imul(revision, SPREAD) + part) & (FILTER_BITS - 1);
}
