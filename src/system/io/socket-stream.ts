import { Socket, type SocketConstructorOpts } from "node:net";
import type { Duplex } from "node:stream";
import { assert } from "../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { borrowBytes, isLent, LENT_BYTES_MIN, returnBytes, tailOf } from "../../core/base/lent-bytes.ts";
import { MESSAGE_BYTES_MAX } from "../../core/base/limits.ts";
import type { MessageStream } from "../../core/base/seams.ts";

/** Messages are length-prefixed. */
const LENGTH_BYTES = 4;
const READ_BYTES = 64 * 1024;
/** Copying this many bytes is cheaper than a separate write. */
const COPIED_BYTES_MAX = 1024;

/** A message stream over a connected socket. It outlives the socket, so that the peer process can be restarted. */
export class SocketStream implements MessageStream {
  #socket: Duplex | undefined;
  #handler: ((message: Uint8Array) => void) | undefined;
  #onDrain: (() => void) | undefined;

  get unsentBytes(): number {
    return this.#socket?.writableLength ?? 0;
  }

  /** Opens a stream on an inherited descriptor. Large messages are read directly into lent memory. */
  static onDescriptor(fd: number): SocketStream {
    const stream = new SocketStream();
    const reader = stream.#newReader(true);
    const shared = Buffer.allocUnsafeSlow(READ_BYTES);
    const callback = (bytes: number, buffer: Uint8Array): boolean => {
      if (buffer === shared) reader.push(Buffer.copyBytesFrom(shared, 0, bytes));
      else reader.onFilled(bytes);
      return true;
    };
    const onread = { buffer: () => reader.gap ?? shared, callback };
    stream.#use(new Socket({ fd, onread } as SocketConstructorOpts));
    return stream;
  }

  /** Call only after the previous socket has closed. */
  attach(socket: Duplex): void {
    const reader = this.#newReader(false);
    this.#use(socket.on("data", (chunk: Buffer) => reader.push(chunk)));
  }

  onMessage(handler: (message: Uint8Array) => void): void {
    this.#handler = handler;
    this.#socket?.resume();
  }

  onDrain(handler: () => void): void {
    this.#onDrain = handler;
  }

  send(head: Uint8Array, body: Uint8Array): void {
    const socket = this.#socket;
    if (!socket?.writable) return;
    const isSmall = body.length <= COPIED_BYTES_MAX;
    const start = Buffer.allocUnsafe(LENGTH_BYTES + head.length + (isSmall ? body.length : 0));
    start.writeUInt32LE(head.length + body.length);
    start.set(head, LENGTH_BYTES);
    if (isSmall) start.set(body, LENGTH_BYTES + head.length);
    if (socket.writableCorked === 0) socket.cork();
    socket.write(start);
    if (!isSmall) socket.write(body, isLent(body) ? () => returnBytes(body) : undefined);
  }

  flush(): void {
    this.#socket?.uncork();
  }

  #newReader(borrows: boolean): MessageReader {
    return new MessageReader((message) => this.#handler?.(message), borrows);
  }

  #use(socket: Duplex): void {
    this.#socket = socket;
    socket.on("drain", () => this.#onDrain?.());
    // An error also closes the socket.
    socket.on("error", () => {}).once("close", () => this.#handler?.(EMPTY_BYTES));
    if (this.#handler === undefined) socket.pause();
  }
}

/** Splits chunks into messages, copying only those that span several chunks. */
class MessageReader {
  readonly #onMessage: (message: Uint8Array) => void;
  readonly #borrows: boolean;
  /** A partial message including its length prefix, or just a partial prefix. */
  #partial: Uint8Array | undefined;
  #filledBytes = 0;

  constructor(onMessage: (message: Uint8Array) => void, borrows: boolean) {
    this.#onMessage = onMessage;
    this.#borrows = borrows;
  }

  /** The destination for the next bytes, if they continue a message. */
  get gap(): Uint8Array | undefined {
    return this.#partial?.subarray(this.#filledBytes);
  }

  /** Reports the number of bytes written at the start of `gap`. */
  onFilled(bytes: number): void {
    const partial = this.#partial;
    this.#filledBytes += bytes;
    if (this.#filledBytes !== partial?.length) return;
    this.#partial = undefined;
    // Lent memory is no Buffer, and always holds one whole message.
    if (partial instanceof Buffer) this.#cut(partial);
    else this.#onMessage(tailOf(partial, LENGTH_BYTES));
  }

  push(chunk: Buffer): void {
    let at = 0;
    for (let { gap } = this; gap !== undefined && at < chunk.length; { gap } = this) {
      const bytes = chunk.copy(gap, 0, at);
      at += bytes;
      this.onFilled(bytes);
    }
    this.#cut(chunk.subarray(at));
  }

  /** `bytes` starts with a length prefix. */
  #cut(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const start = at + LENGTH_BYTES;
      const length = start <= bytes.length ? bytes.readUInt32LE(at) : 0;
      assert(length <= 2 * MESSAGE_BYTES_MAX, "both ends of a stream agree on where a message begins");
      if (start + length > bytes.length) {
        const size = LENGTH_BYTES + length;
        this.#partial =
          this.#borrows && size >= LENT_BYTES_MIN ? borrowBytes(size) : Buffer.allocUnsafe(size);
        this.#filledBytes = bytes.copy(this.#partial, 0, at);
        return;
      }
      // Not a Buffer: its `slice` shares the memory, which callers do not expect.
      this.#onMessage(new Uint8Array(bytes.buffer, bytes.byteOffset + start, length));
      at = start + length;
    }
  }
}
