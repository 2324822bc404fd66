import { DEFAULT_LOAD, type Distribution } from "./load.ts";

/** An index times SCATTER_PRIME must stay below 2^53. */
export const KEYS_MAX = 50_000_000;
const SCATTER_PRIME = 100_000_007;
const ZIPF_EXPONENT = 0.99;
const PREFIX_BYTES = 4;
const KEY_BYTES = 16;

/** Each value size has its own keys, so that loads of different sizes can take turns on one cluster. */
export function prefixFor(valueBytes: number): string {
  return valueBytes === DEFAULT_LOAD.valueBytes
    ? "key:"
    : valueBytes.toString(36).padStart(PREFIX_BYTES, "0");
}

/** The prefix and twelve decimal digits, written without making a string. */
export function keyAt(prefix: string, index: number): Buffer {
  const key = Buffer.allocUnsafe(KEY_BYTES);
  for (let at = 0; at < PREFIX_BYTES; at++) key[at] = prefix.charCodeAt(at);
  for (let at = KEY_BYTES - 1, rest = index; at >= PREFIX_BYTES; at--, rest = (rest / 10) | 0)
    key[at] = 0x30 + (rest % 10);
  return key;
}

/** Returns a function that draws indexes in [0, keys). `random` draws from [0, 1). */
export function indexDraw(distribution: Distribution, keys: number, random: () => number): () => number {
  if (distribution === "uniform") return () => (random() * keys) | 0;
  // Rejection-inversion: draw a point under x^-s, and keep exactly rank^-s of the area around each rank.
  const power = 1 - ZIPF_EXPONENT;
  const areaTo = (x: number): number => x ** power / power;
  const [least, most] = [areaTo(1.5) - 1, areaTo(keys + 0.5)];
  return () => {
    for (;;) {
      const area = least + random() * (most - least);
      const rank = Math.round((area * power) ** (1 / power));
      // Popular keys are scattered, or they would all share one page.
      if (area >= areaTo(rank + 0.5) - rank ** -ZIPF_EXPONENT) return (rank * SCATTER_PRIME) % keys;
    }
  };
}
