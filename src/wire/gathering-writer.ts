import protobuf from "protobufjs/minimal.js";
import { present } from "../base/assert.ts";

/** A shorter array is cheaper to copy again than to remember. */
const GATHERED_BYTES_MIN = 1024;

/**
 * A protobuf writer that copies a long value once, into a buffer of the final size. The library's own copies it into a
 * growing buffer, moves it for the length of each message around it, and copies it out again. Call `reset` before each message.
 */
export class GatheringWriter extends protobuf.Writer {
  /** The long arrays, in order, and their places among the other bytes. */
  #gathered: { at: number; readonly bytes: Uint8Array }[] = [];
  #gatheredBytes = 0;
  /** Where each open nested message begins. One byte before that is reserved for its length. */
  #open: { readonly at: number; readonly gathered: number; readonly gatheredBytes: number }[] = [];

  override reset(): this {
    this.pos = 0;
    this.#gathered = [];
    this.#gatheredBytes = 0;
    this.#open = [];
    return this;
  }

  override bytes(bytes: Uint8Array): protobuf.Writer {
    if (bytes.length < GATHERED_BYTES_MIN) return super.bytes(bytes);
    this.uint32(bytes.length);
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
    // Written at the end, the length makes room for itself and shows its size. Then the content moves out of its way.
    const shift = this.uint32(length).pos - end - 1;
    if (shift > 0) this.buf.copyWithin(at + shift, at, end);
    for (let index = 0; index <= shift; index++)
      this.buf[at - 1 + index] = (length >>> (7 * index)) | (index < shift ? 0x80 : 0);
    if (gathered < this.#gathered.length)
      for (const inner of this.#gathered.slice(gathered)) inner.at += shift;
    this.pos = end + shift;
    return this;
  }

  /** The message, in memory of its own. */
  override finish(): Uint8Array {
    const message = protobuf.Writer.alloc(this.pos + this.#gatheredBytes);
    let [from, to] = [0, 0];
    for (const { at, bytes } of this.#gathered) {
      message.set(this.buf.subarray(from, at), to);
      message.set(bytes, to + at - from);
      to += at - from + bytes.length;
      from = at;
    }
    message.set(this.buf.subarray(from, this.pos), to);
    return message;
  }
}
