/**
 * Converts bytes to a string with one UTF-16 unit per byte, for use as a map key. `<` matches unsigned byte order. The
 * input must not exceed a few thousand bytes.
 */
export function keyText(bytes: Uint8Array): string {
  // V8 accepts any array-like here. A spread would use an iterator and take three times as long.
  return String.fromCharCode.apply(null, bytes as unknown as number[]);
}

/** The inverse of `keyText`. */
export function textBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index++) bytes[index] = text.charCodeAt(index);
  return bytes;
}

/** FNV-1a, with the upper bits folded into the lower ones. The key is in [start, end). */
export function keyHash(bytes: Uint8Array, start = 0, end = bytes.length): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (bytes[at] as number), 0x01000193);
  return hash ^ (hash >>> 15);
}

/** Short enough that several keys fit in one message. */
const SHOWN_BYTES_MAX = 256;

/** Formats a key or prefix for use in a message. */
export function shownKey(key: Uint8Array): string {
  if (key.length > SHOWN_BYTES_MAX) return `${shownKey(key.subarray(0, SHOWN_BYTES_MAX))}...`;
  const text = new TextDecoder().decode(key);
  const isPrintable = !/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\ufffd]/u.test(text);
  return isPrintable ? `'${text}'` : `the bytes ${key.toHex()}`;
}
