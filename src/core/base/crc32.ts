// The CRC-32 of zlib, for inputs that are too short for a native call.
// A CRC is linear: appending bytes multiplies the remainder by a power of x, and adds the remainder of those bytes.

const POLYNOMIAL = 0xedb88320;

/** These tables append zero bytes to a remainder. Each has 256 products for each of the remainder's bytes. */
const ONE_BYTE = tableOf(afterZeroByte);
const FOUR_BYTES = squared(squared(ONE_BYTE));

/** Reads one byte at a time, because a DataView would make V8 move a short array off the heap. */
export function shortCrc32(bytes: Uint8Array, seed: number): number {
  let remainder = ~seed;
  for (let at = 0; at < bytes.length; at++) remainder = afterByte(remainder, bytes[at] as number);
  return ~remainder >>> 0;
}

/** The CRC-32 of the bytes in [start, end). Faster than calling zlib for up to a few dozen bytes. */
export function crc32Within(view: DataView, start: number, end: number): number {
  let remainder = -1;
  let at = start;
  for (; at + 4 <= end; at += 4) remainder = times(FOUR_BYTES, remainder ^ view.getInt32(at, true));
  for (; at < end; at++) remainder = afterByte(remainder, view.getUint8(at));
  return ~remainder >>> 0;
}

function afterByte(remainder: number, byte: number): number {
  return (remainder >>> 8) ^ (ONE_BYTE[(remainder ^ byte) & 0xff] as number);
}

function times(table: Int32Array, remainder: number): number {
  return (
    (table[remainder & 0xff] as number) ^
    (table[256 + ((remainder >>> 8) & 0xff)] as number) ^
    (table[512 + ((remainder >>> 16) & 0xff)] as number) ^
    (table[768 + (remainder >>> 24)] as number)
  );
}

function squared(table: Int32Array): Int32Array {
  return tableOf((remainder) => times(table, times(table, remainder)));
}

/** Multiplies only single bits, and adds up the other products, because this runs at every startup. */
function tableOf(multiply: (remainder: number) => number): Int32Array {
  const table = new Int32Array(1024);
  for (let bit = 0; bit < 32; bit++) {
    const product = multiply(1 << bit);
    const start = 256 * (bit >>> 3);
    const known = 1 << (bit & 7);
    for (let at = start; at < start + known; at++) table[at + known] = product ^ (table[at] as number);
  }
  return table;
}

function afterZeroByte(remainder: number): number {
  let product = remainder;
  for (let bit = 0; bit < 8; bit++) product = (product >>> 1) ^ (product & 1 ? POLYNOMIAL : 0);
  return product;
}
