/** Up to this length V8 keeps an array inside its heap, and a native call would first move it out. */
export const SHORT_BYTES_MAX = 64;

const POLYNOMIAL = 0xedb88320;

const REMAINDERS = Int32Array.from({ length: 256 }, (_, byte) => {
  let remainder = byte;
  for (let bit = 0; bit < 8; bit++) remainder = (remainder >>> 1) ^ (remainder & 1 ? POLYNOMIAL : 0);
  return remainder;
});

/** The CRC-32 of zlib, for keys and headers. */
export function shortCrc32(bytes: Uint8Array, seed: number): number {
  let sum = ~seed;
  for (let at = 0; at < bytes.length; at++)
    sum = (sum >>> 8) ^ (REMAINDERS[(sum ^ (bytes[at] as number)) & 0xff] as number);
  return ~sum >>> 0;
}
