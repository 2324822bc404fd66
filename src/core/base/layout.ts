import { assert } from "./assert.ts";
import { EMPTY_BYTES, hasBytesAt } from "./bytes.ts";
import { newBytes } from "./new-bytes.ts";

/** A record does not match the binary layout of its type. */
export class LayoutError extends Error {
  override readonly name = "LayoutError";
}

const TWO_TO_32 = 2 ** 32;

/**
 * Writes the low 32 bits, big-endian. A DataView for a few bytes would cost more than writing them: it also moves a
 * small array out of the heap.
 */
export function putU32(bytes: Uint8Array, offset: number, value: number): void {
  bytes[offset] = value >>> 24;
  bytes[offset + 1] = value >>> 16;
  bytes[offset + 2] = value >>> 8;
  bytes[offset + 3] = value;
}

/** Reads a value written by `putU32`. The caller checks the bounds. */
export function getU32(bytes: Uint8Array, offset: number): number {
  const high = ((bytes[offset] as number) << 24) | ((bytes[offset + 1] as number) << 16);
  return (high | ((bytes[offset + 2] as number) << 8) | (bytes[offset + 3] as number)) >>> 0;
}

/** Writes a safe integer >= 0 as 8 bytes, big-endian, so that byte order is number order. */
export function putSafeInteger(view: DataView, offset: number, value: number): void {
  view.setUint32(offset, highHalf(value));
  // The store keeps the low 32 bits.
  view.setUint32(offset + 4, value);
}

/** Writes an integer below 2^48 as 6 bytes, big-endian. */
export function putU48(view: DataView, offset: number, value: number): void {
  view.setUint16(offset, highHalf(value));
  view.setUint32(offset + 2, value);
}

/** Returns the upper 32 bits of a number for encoding. */
export function highHalf(value: number): number {
  // These assertions omit the value, because formatting it would cost more than the write itself.
  assert(Number.isSafeInteger(value) && value >= 0, "a stored number is a safe integer >= 0");
  return Math.floor(value / TWO_TO_32);
}

/** Reads a number written by `putSafeInteger`. Throws LayoutError if it is not a safe integer. */
export function getSafeInteger(view: DataView, offset: number): number {
  return joinHalves(view.getUint32(offset), view.getUint32(offset + 4), offset);
}

/** Joins the two 32-bit halves of the number that is stored at `offset`. Throws LayoutError. */
export function joinHalves(high: number, low: number, offset: number): number {
  // V8 would box the result of the multiplication even when it is small, and so every field that stores it.
  if (high === 0) return low;
  const value = high * TWO_TO_32 + low;
  if (!Number.isSafeInteger(value)) throw new LayoutError(`number at ${offset} is above 2^53`);
  return value;
}

/** Appends fields to a growing buffer, after `start` zero bytes. All numbers are big-endian. */
export class FieldWriter {
  #bytes: Uint8Array;
  #view: DataView;
  #length: number;

  /** `memory` is the buffer to write to, or its initial size in bytes. */
  constructor(memory: Uint8Array | number = 128, start = 0) {
    this.#length = start;
    this.#bytes = typeof memory === "number" ? newBytes(Math.max(memory, start)) : memory;
    this.#view = viewOf(this.#bytes);
  }

  /** The offset of the next field. */
  get length(): number {
    return this.#length;
  }

  /** The underlying buffer. Reallocated only when a field does not fit. */
  get memory(): Uint8Array {
    return this.#bytes;
  }

  /** Skips `count` bytes without modifying them. */
  skip(count: number): this {
    this.#reserve(count);
    return this;
  }

  u8(value: number): this {
    const offset = this.#reserve(1);
    this.#view.setUint8(offset, value);
    return this;
  }

  u32(value: number): this {
    assert(Number.isInteger(value) && value >= 0 && value < TWO_TO_32, "a stored count has 32 bits");
    const offset = this.#reserve(4);
    this.#view.setUint32(offset, value);
    return this;
  }

  u48(value: number): this {
    const offset = this.#reserve(6);
    putU48(this.#view, offset, value);
    return this;
  }

  /** A safe integer >= 0, 8 bytes. */
  safeInteger(value: number): this {
    const offset = this.#reserve(8);
    putSafeInteger(this.#view, offset, value);
    return this;
  }

  i64(value: bigint): this {
    const offset = this.#reserve(8);
    this.#view.setBigInt64(offset, value);
    return this;
  }

  /** Any number, 8 bytes. */
  double(value: number): this {
    const offset = this.#reserve(8);
    this.#view.setFloat64(offset, value);
    return this;
  }

  /** The length (4 bytes), then the content. */
  bytes(value: Uint8Array): this {
    this.u32(value.length);
    const offset = this.#reserve(value.length);
    this.#bytes.set(value, offset);
    return this;
  }

  text(value: string): this {
    return this.bytes(new TextEncoder().encode(value));
  }

  /** The written bytes. They belong to the caller, so the writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#length === this.#bytes.length ? this.#bytes : this.#bytes.subarray(0, this.#length);
  }

  /** Reserves `count` bytes and returns their offset. Grows the buffer if necessary. */
  #reserve(count: number): number {
    const offset = this.#length;
    this.#length += count;
    if (this.#length > this.#bytes.length) {
      const larger = newBytes(Math.max(this.#length, this.#bytes.length * 2));
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#view = viewOf(larger);
    }
    return offset;
  }
}

/** Reads fields written by FieldWriter. Every method throws LayoutError instead of reading past the end. */
export class FieldReader {
  readonly #bytes: Uint8Array;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Moves the read position to `offset`. */
  seek(offset: number): this {
    this.#offset = offset;
    return this;
  }

  skip(count: number): this {
    this.#take(count);
    return this;
  }

  u8(): number {
    return this.#bytes[this.#take(1)] as number;
  }

  u32(): number {
    return getU32(this.#bytes, this.#take(4));
  }

  u48(): number {
    const offset = this.#take(6);
    return joinHalves(getU32(this.#bytes, offset) >>> 16, getU32(this.#bytes, offset + 2), offset);
  }

  safeInteger(): number {
    const offset = this.#take(8);
    return joinHalves(getU32(this.#bytes, offset), getU32(this.#bytes, offset + 4), offset);
  }

  double(): number {
    return viewOf(this.#bytes).getFloat64(this.#take(8));
  }

  /** Returns a view into the input buffer. */
  bytes(): Uint8Array {
    const length = this.u32();
    // Even an empty view would keep the whole buffer alive.
    if (length === 0) return EMPTY_BYTES;
    const offset = this.#take(length);
    return this.#bytes.subarray(offset, offset + length);
  }

  /** Compares the next field with the given bytes without allocating a view. */
  hasBytes(expected: Uint8Array): boolean {
    const length = this.u32();
    const offset = this.#take(length);
    return length === expected.length && hasBytesAt(this.#bytes, offset, expected);
  }

  text(): string {
    return new TextDecoder().decode(this.bytes());
  }

  /** One of a fixed list of names, stored as its index. */
  choice<Name>(names: readonly Name[]): Name {
    const name = names[this.u8()];
    if (name === undefined) throw new LayoutError("a choice is out of range");
    return name;
  }

  get isAtEnd(): boolean {
    return this.#offset === this.#bytes.length;
  }

  /** Throws LayoutError if there are trailing bytes. */
  finish(): void {
    if (!this.isAtEnd) throw new LayoutError("bytes are left over");
  }

  #take(count: number): number {
    const offset = this.#offset;
    if (offset + count > this.#bytes.length) throw new LayoutError("the record ends early");
    this.#offset = offset + count;
    return offset;
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
