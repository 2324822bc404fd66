import { EMPTY_BYTES } from "../../base/bytes.ts";
import { MESSAGE_BYTES_MAX } from "../../base/limits.ts";

const LENGTH_BITS_MAX = 28;
const DOUBLE = new DataView(new ArrayBuffer(8));

/**
 * Reads the protobuf fields of put messages, assuming kvd's own field order. Each method takes a one-byte tag, and does
 * not advance if the next tag differs. Any other encoding is left partly unread, and the caller falls back to the
 * general decoder. Arrays are views.
 */
export class FastReader {
  readonly bytes: Uint8Array;
  at: number;

  constructor(bytes: Uint8Array, at = 0) {
    this.bytes = bytes;
    this.at = at;
  }

  /** Whether the reader has consumed the whole message, and the message is within the size limit. */
  get isWhole(): boolean {
    return this.at === this.bytes.length && this.at <= MESSAGE_BYTES_MAX;
  }

  /** 0 for an absent field. A negative or infinite number is not read. */
  amount(tag: number): number {
    const { bytes } = this;
    const at = this.at + 1;
    if (at + 8 > bytes.length || bytes[at - 1] !== tag) return 0;
    DOUBLE.setInt32(0, wordAt(bytes, at), true);
    DOUBLE.setInt32(4, wordAt(bytes, at + 4), true);
    const value = DOUBLE.getFloat64(0, true);
    if (!(value > 0 && value < Number.POSITIVE_INFINITY)) return 0;
    this.at = at + 8;
    return value;
  }

  /** Like `amount`, for a safe integer. */
  count(tag: number): number {
    const { at } = this;
    const value = this.amount(tag);
    // Return small integers as integers, because V8 would box a double in every field that stores it.
    if ((value | 0) === value) return value | 0;
    if (Number.isSafeInteger(value)) return value;
    this.at = at;
    return 0;
  }

  /** Consumes a one-byte field if it has this value. Returns whether it matched. */
  has(tag: number, value: number): boolean {
    const { bytes, at } = this;
    if (at + 2 > bytes.length || bytes[at] !== tag || bytes[at + 1] !== value) return false;
    this.at = at + 2;
    return true;
  }

  view(tag: number): Uint8Array {
    const end = this.enter(tag);
    const start = this.at;
    if (end <= start) return EMPTY_BYTES;
    this.at = end;
    return this.bytes.subarray(start, end);
  }

  /** Enters a length-delimited field and returns its end offset, or -1 if the field is absent. */
  enter(tag: number): number {
    const { bytes } = this;
    let { at } = this;
    if (at >= bytes.length || bytes[at++] !== tag) return -1;
    for (let shift = 0, length = 0; shift < LENGTH_BITS_MAX && at < bytes.length; shift += 7) {
      const byte = bytes[at++] as number;
      length |= (byte & 0x7f) << shift;
      if (byte > 0x7f) continue;
      if (at + length > bytes.length) break;
      this.at = at;
      return at + length;
    }
    return -1;
  }
}

/** Four bytes, little-endian. */
function wordAt(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  );
}
