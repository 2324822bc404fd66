// A pool for large, short-lived messages. V8 answers every few dozen megabytes of new buffers with a full collection,
// and the kernel has to clear each of their pages.
//
// A loan belongs to one array object, not to its memory. So returning an array twice, or returning another view of
// it, cannot free memory that has been lent again. An array that is never returned is simply collected.

const KIB = 1024;
/** Smaller arrays are not worth pooling. */
export const LENT_BYTES_MIN = 256 * KIB;
/** Buffers are multiples of this, so that one fits the next page of a list too. */
const STEP_BYTES = 32 * KIB;
/** Memory limits count an array's length, so its buffer must not be much larger. */
const WASTE_PART_MAX = 1 / 8;
export const SPARE_BYTES_MAX = 16 * KIB * KIB;

/** Oldest first. Held weakly, so that the next full GC frees the memory once the load subsides. */
let spare = new WeakRef<ArrayBufferLike[]>([]);
const loans = new WeakSet<Uint8Array>();

/** The content is that of an earlier loan, so the caller must overwrite all of it. */
export function borrowBytes(length: number): Uint8Array {
  if (length < LENT_BYTES_MIN) return new Uint8Array(length);
  const kept = spare.deref() ?? [];
  const index = kept.findLastIndex(
    ({ byteLength }) => byteLength >= length && byteLength - length <= WASTE_PART_MAX * length,
  );
  const [buffer = new ArrayBuffer(STEP_BYTES * Math.ceil(length / STEP_BYTES))] =
    index < 0 ? [] : kept.splice(index, 1);
  const bytes = new Uint8Array(buffer, 0, length);
  loans.add(bytes);
  return bytes;
}

export function isLent(bytes: Uint8Array): boolean {
  return loans.has(bytes);
}

/** The bytes from `start` on. If `bytes` is lent, the result takes over the loan. */
export function tailOf(bytes: Uint8Array, start: number): Uint8Array {
  const tail = bytes.subarray(start);
  if (loans.delete(bytes)) loans.add(tail);
  return tail;
}

/** Ends the loan, if there is one. Nothing may read any view of its memory afterwards. */
export function returnBytes(bytes: Uint8Array): void {
  if (!loans.delete(bytes)) return;
  const kept = [...(spare.deref() ?? []), bytes.buffer];
  while (kept.reduce((sum, { byteLength }) => sum + byteLength, 0) > SPARE_BYTES_MAX) kept.shift();
  spare = new WeakRef(kept);
}
