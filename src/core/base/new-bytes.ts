/** Larger than most records of the log and the state, with many of them in one block. */
const SHARED_BYTES_MAX = 4096;
const BLOCK_BYTES = 64 * 1024;

let block = new Uint8Array(0);
let used = 0;

/**
 * Memory for one record: zeros that nothing else uses. Small records are cut from a common block, because memory from
 * the system for each of them takes longer to get than the record takes to write.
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

/** A copy in such memory. */
export function newCopy(bytes: Uint8Array): Uint8Array {
  // This way a large array is not filled with zeros first.
  if (bytes.length > SHARED_BYTES_MAX) return new Uint8Array(bytes);
  const copy = newBytes(bytes.length);
  copy.set(bytes);
  return copy;
}
