import protobuf from "protobufjs/minimal.js";
import { present } from "../base/assert.ts";
import { concatBytes } from "../base/bytes.ts";
import { borrowBytes, isLent, LENT_BYTES_MIN } from "../base/lent-bytes.ts";

/** Shorter arrays are cheaper to copy twice than to track. */
export const GATHERED_BYTES_MIN = 1024;
/** Spare bytes on each side of a large message, enough for the usual command, request and routing fields. */
const MARGIN_BYTES = 128;

/**
 * A protobuf writer that copies a long value once, into a buffer of the final size. The library's writer copies it into
 * a growing buffer, shifts it for each enclosing message's length, and copies it out again.
 *
 * Large messages are allocated with spare margins. The first enclosing message with no other large field is written
 * into those margins, so the value is not moved. The two messages then share memory, and neither may be changed.
 *
 * Call `reset` before each message.
 */
export class GatheringWriter extends protobuf.Writer {
  /** The large arrays, in order, with their offsets in the output. */
  #gathered: { at: number; readonly bytes: Uint8Array }[] = [];
  #gatheredBytes = 0;
  /** Where each open nested message begins. One byte before that is reserved for its length. */
  #open: { readonly at: number; readonly gathered: number; readonly gatheredBytes: number }[] = [];
  /** Maps each large message with unused margins to its full buffer. */
  readonly #margined = new WeakMap<Uint8Array, Uint8Array>();

  override reset(): this {
    this.pos = 0;
    this.#gathered = [];
    this.#gatheredBytes = 0;
    this.#open = [];
    return this;
  }

  override bytes(bytes: Uint8Array): protobuf.Writer {
    return bytes.length < GATHERED_BYTES_MIN ? super.bytes(bytes) : this.uint32(bytes.length).raw(bytes);
  }

  override raw(bytes: Uint8Array): protobuf.Writer {
    if (bytes.length < GATHERED_BYTES_MIN) return super.raw(bytes);
    this.#gathered.push({ at: this.pos, bytes });
    this.#gatheredBytes += bytes.length;
    return this;
  }

  override fork(): this {
    this.uint32(0);
    this.#open.push({ at: this.pos, gathered: this.#gathered.length, gatheredBytes: this.#gatheredBytes });
    return this;
  }

  override ldelim(): this {
    const { at, gathered, gatheredBytes } = present(this.#open.pop(), "only an open message is closed");
    const end = this.pos;
    const length = end - at + this.#gatheredBytes - gatheredBytes;
    // Write the length at the end first, to reserve its bytes and learn its size. Then shift the content to make room.
    const shift = this.uint32(length).pos - end - 1;
    if (shift > 0) this.buf.copyWithin(at + shift, at, end);
    for (let index = 0; index <= shift; index++)
      this.buf[at - 1 + index] = (length >>> (7 * index)) | (index < shift ? 0x80 : 0);
    if (gathered < this.#gathered.length)
      for (const inner of this.#gathered.slice(gathered)) inner.at += shift;
    this.pos = end + shift;
    return this;
  }

  /** Returns the encoded message. It is unaffected by later messages or changes to the caller's arrays. */
  override finish(): Uint8Array {
    if (this.#gathered.length === 0) return super.finish();
    return this.#finishInMargins() ?? this.#finishInNewMemory();
  }

  /** Like `finish`, but a large message is lent (`lent-bytes.ts`). */
  finishLent(): Uint8Array {
    const length = this.pos + this.#gatheredBytes;
    return length < LENT_BYTES_MIN ? this.finish() : this.#copyTo(borrowBytes(length), 0);
  }

  /** Like `finish`, but each lent array remains a part of its own, so that it can be returned once it is sent. */
  finishInParts(): Uint8Array[] {
    if (!this.#gathered.some(({ bytes }) => isLent(bytes))) return [this.finish()];
    const parts: Uint8Array[] = [];
    const copied: Uint8Array[] = [];
    let from = 0;
    for (const { at, bytes } of this.#gathered) {
      copied.push(this.buf.subarray(from, at));
      if (isLent(bytes)) parts.push(concatBytes(copied.splice(0)), bytes);
      else copied.push(bytes);
      from = at;
    }
    parts.push(concatBytes([...copied, this.buf.subarray(from, this.pos)]));
    return parts.filter(({ length }) => length > 0);
  }

  #finishInMargins(): Uint8Array | undefined {
    const { at, bytes } = present(this.#gathered[0], "a long message has a long array");
    const memory = this.#margined.get(bytes);
    if (memory === undefined || this.#gathered.length > 1) return undefined;
    const start = bytes.byteOffset - memory.byteOffset - at;
    if (start < 0 || start + this.pos + bytes.length > memory.length) return undefined;
    this.#margined.delete(bytes);
    memory.set(this.buf.subarray(0, at), start);
    memory.set(this.buf.subarray(at, this.pos), start + at + bytes.length);
    return this.#messageIn(memory, start);
  }

  #finishInNewMemory(): Uint8Array {
    const memory = protobuf.Writer.alloc(this.pos + this.#gatheredBytes + 2 * MARGIN_BYTES);
    return this.#messageIn(this.#copyTo(memory, MARGIN_BYTES), MARGIN_BYTES);
  }

  #copyTo(memory: Uint8Array, start: number): Uint8Array {
    let [from, to] = [0, start];
    for (const { at, bytes } of this.#gathered) {
      memory.set(this.buf.subarray(from, at), to);
      memory.set(bytes, to + at - from);
      to += at - from + bytes.length;
      from = at;
    }
    memory.set(this.buf.subarray(from, this.pos), to);
    return memory;
  }

  #messageIn(memory: Uint8Array, start: number): Uint8Array {
    const message = memory.subarray(start, start + this.pos + this.#gatheredBytes);
    this.#margined.set(message, memory);
    return message;
  }
}
