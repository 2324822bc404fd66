export const EMPTY_BYTES = new Uint8Array(0);

/** Compares as unsigned bytes, in lexicographic order. The result is negative, zero or positive. */
export function compareBytes(left: Uint8Array, right: Uint8Array): number {
  const shared = Math.min(left.length, right.length);
  for (let index = 0; index < shared; index++) {
    const difference = (left[index] as number) - (right[index] as number);
    if (difference !== 0) return difference;
  }
  return left.length - right.length;
}

export function equalBytes(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && hasBytesAt(left, 0, right);
}

/** Whether `part` occurs in `bytes` at `offset`. It compares backwards, because keys tend to differ at their ends. */
export function hasBytesAt(bytes: Uint8Array, offset: number, part: Uint8Array): boolean {
  for (let index = part.length - 1; index >= 0; index--)
    if (bytes[offset + index] !== part[index]) return false;
  return true;
}

/** The result is always a new array, so the caller may reuse the parts. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const joined = new Uint8Array(length);
  let offset = 0;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
  }
  return joined;
}

/**
 * Copies into a new buffer. Data that is kept longer than the datagram it came in would otherwise keep
 * that whole buffer alive.
 */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

/** A view is not copied if its buffer is at most twice its length plus this margin. */
const WASTE_BYTES_MAX = 1024;

/** Copies a small view of a large buffer, so that retaining it does not pin the buffer. */
export function ownedBytes(bytes: Uint8Array): Uint8Array {
  return bytes.buffer.byteLength > 2 * bytes.length + WASTE_BYTES_MAX ? copyBytes(bytes) : bytes;
}

/** Undefined when the text is not an even number of hexadecimal digits. */
export function fromHex(text: string): Uint8Array | undefined {
  return text.length % 2 === 0 && /^[0-9a-f]*$/i.test(text) ? Uint8Array.fromHex(text) : undefined;
}

/** The smallest key greater than `key`, which is where the next page starts. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return concatBytes([key, new Uint8Array(1)]);
}

/**
 * The smallest key above every key that starts with `prefix`, which is the exclusive end of the prefix's
 * range. Undefined when no key is above them (an empty prefix, or only bytes 0xff).
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array | undefined {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length--;
  if (length === 0) return undefined;
  // Not `prefix.slice`: for a Node Buffer that returns a view of the same memory.
  const end = new Uint8Array(prefix.subarray(0, length));
  end[length - 1] = (end[length - 1] as number) + 1;
  return end;
}
