import { copyBytes } from "../base/bytes.ts";

/** A view is kept as it is while its buffer is at most twice its length, plus this much. */
const WASTE_BYTES_MAX = 1024;

/** Copies a small view of a large buffer, so that keeping it for long does not keep the buffer alive. */
export function ownedBytes(bytes: Uint8Array): Uint8Array {
  return bytes.buffer.byteLength > 2 * bytes.length + WASTE_BYTES_MAX ? copyBytes(bytes) : bytes;
}
