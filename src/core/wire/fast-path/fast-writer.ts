/** Blocks are small, because an unacknowledged message pins its entire block. */
const BLOCK_BYTES = 8192;
/** An upper bound on the size of the tags, lengths and numbers in any fast-path message. */
const FIXED_BYTES_MAX = 96;

/**
 * Writes the same bytes as the generated encoders, for the messages of a short put. Messages are written consecutively
 * into a block and used in place, whereas the general writer copies each one.
 */
class FastWriter {
  #buffer = new ArrayBuffer(0);
  #bytes = new Uint8Array(this.#buffer);
  #view = new DataView(this.#buffer);
  #start = 0;
  #at = 0;

  /** Starts a message, given the total size of its byte fields. */
  begin(arrayBytes: number): this {
    const bytesMax = FIXED_BYTES_MAX + arrayBytes;
    if (this.#at + bytesMax > this.#bytes.length) {
      this.#buffer = new ArrayBuffer(Math.max(bytesMax, BLOCK_BYTES));
      this.#bytes = new Uint8Array(this.#buffer);
      this.#view = new DataView(this.#buffer);
      this.#at = 0;
    }
    this.#start = this.#at;
    return this;
  }

  byte(value: number): this {
    this.#view.setUint8(this.#at++, value);
    return this;
  }

  double(tag: number, value: number): this {
    if (value === 0) return this;
    this.#view.setUint8(this.#at, tag);
    this.#view.setFloat64(this.#at + 1, value, true);
    this.#at += 9;
    return this;
  }

  /** Starts a length-delimited field. */
  enter(tag: number, length: number): this {
    this.byte(tag);
    let rest = length;
    for (; rest > 0x7f; rest >>>= 7) this.byte(rest | 0x80);
    return this.byte(rest);
  }

  bytes(tag: number, value: Uint8Array): this {
    return value.length === 0 ? this : this.enter(tag, value.length).raw(value);
  }

  raw(encoded: Uint8Array): this {
    this.#bytes.set(encoded, this.#at);
    this.#at += encoded.length;
    return this;
  }

  finish(): Uint8Array {
    return new Uint8Array(this.#buffer, this.#start, this.#at - this.#start);
  }
}

export const FAST_WRITER = new FastWriter();

/** The encoded size of a `bytes` field. */
export function fieldBytes({ length }: Uint8Array): number {
  return length === 0 ? 0 : 1 + Math.ceil((32 - Math.clz32(length)) / 7) + length;
}
