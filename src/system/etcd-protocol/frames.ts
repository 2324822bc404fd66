import { gunzipSync } from "node:zlib";
import { PREFIX_BYTES } from "./codec.ts";
import { EtcdError, invalid } from "./errors.ts";

/** Splits one direction of a gRPC stream into messages. */
export class FrameReader {
  /** The size of the last message if it was compressed, otherwise 0. */
  inflatedBytes = 0;
  readonly #messageBytesMax: number;
  readonly #encoding: string | undefined;
  #chunks: Buffer[] = [];
  #heldBytes = 0;
  /** The size of the next frame, or of its prefix while that is incomplete. */
  #neededBytes = PREFIX_BYTES;

  /** `encoding` is the `grpc-encoding` header. */
  constructor(messageBytesMax: number, encoding?: string) {
    this.#messageBytesMax = messageBytesMax;
    this.#encoding = encoding;
  }

  /** Number of buffered bytes not yet consumed. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The size of the incomplete frame, once `next` has seen its prefix. */
  get neededBytes(): number {
    return this.#neededBytes;
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#heldBytes += chunk.length;
  }

  /** The next message, if it is complete. Throws an `EtcdError` as soon as a prefix exceeds the size limit. */
  next(): Buffer | undefined {
    const [first] = this.#chunks;
    if (first === undefined || this.#heldBytes < this.#neededBytes) return undefined;
    const held = this.#chunks.length === 1 ? first : Buffer.concat(this.#chunks);
    const length = held.readUInt32BE(1);
    if (length > this.#messageBytesMax) throw this.#tooLarge(`${length}`);
    const end = PREFIX_BYTES + length;
    if (held.length < end) {
      [this.#chunks, this.#neededBytes] = [[held], end];
      return undefined;
    }
    this.#chunks = end === held.length ? [] : [held.subarray(end)];
    this.#heldBytes -= end;
    this.#neededBytes = PREFIX_BYTES;
    const sent = held.subarray(PREFIX_BYTES, end);
    const message = held[0] === 0 ? sent : this.#inflate(sent);
    this.inflatedBytes = message === sent ? 0 : message.length;
    return message;
  }

  #tooLarge(size: string): EtcdError {
    const text = `grpc: received message larger than max (${size} vs. ${this.#messageBytesMax})`;
    return new EtcdError("ResourceExhausted", text);
  }

  #inflate(message: Buffer): Buffer {
    if (this.#encoding !== "gzip")
      throw new EtcdError("Unimplemented", "kvd: a message may be compressed only with gzip");
    try {
      return gunzipSync(message, { maxOutputLength: this.#messageBytesMax });
    } catch (cause) {
      const isTooLarge = cause instanceof RangeError;
      throw isTooLarge
        ? this.#tooLarge("more after decompression")
        : invalid("the message is not valid gzip");
    }
  }
}
