/** Larger than most log and state records, but small enough that many fit in one block. */
const SHARED_BYTES_MAX = 4096;
const BLOCK_BYTES = 64 * 1024;

let block = new Uint8Array(0);
let used = 0;

/**
 * Allocates zeroed memory for one record. Small records are carved from a shared block, because a separate allocation
 * would take longer than writing the record.
 */
export function newBytes(length: number): Uint8Array {
  if (length > SHARED_BYTES_MAX) return new Uint8Array(length);
  if (used + length > block.length) {
    block = new Uint8Array(BLOCK_BYTES);
    used = 0;
  }
  const start = used;
  used += length;
  return block.subarray(start, used);
}

/** Copies bytes into memory allocated as by `newBytes`. */
export function newCopy(bytes: Uint8Array): Uint8Array {
  // Avoids zero-filling a large array.
  if (bytes.length > SHARED_BYTES_MAX) return new Uint8Array(bytes);
  const copy = newBytes(bytes.length);
  copy.set(bytes);
  return copy;
}
