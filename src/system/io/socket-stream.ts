import type { Duplex } from "node:stream";
import { assert } from "../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { MESSAGE_BYTES_MAX } from "../../core/base/limits.ts";
import type { MessageStream } from "../../core/base/seams.ts";

/** Each message follows its length. */
const LENGTH_BYTES = 4;
/** To copy so little costs less than a write of its own. */
const COPIED_BYTES_MAX = 1024;

/** Messages over a connected socket. It outlives the socket, so that the process at the other end can be started again. */
export class SocketStream implements MessageStream {
  #socket: Duplex | undefined;
  #handler: ((message: Uint8Array) => void) | undefined;

  get unsentBytes(): number {
    return this.#socket?.writableLength ?? 0;
  }

  /** Call only after the socket before it has closed. */
  attach(socket: Duplex): void {
    this.#socket = socket;
    const reader = new MessageReader((message) => this.#handler?.(message));
    socket.on("data", (chunk: Buffer) => reader.push(chunk));
    // An error also closes the socket.
    socket.on("error", () => {}).once("close", () => this.#handler?.(EMPTY_BYTES));
    if (this.#handler === undefined) socket.pause();
  }

  onMessage(handler: (message: Uint8Array) => void): void {
    this.#handler = handler;
    this.#socket?.resume();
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
    if (!isSmall) socket.write(body);
  }

  flush(): void {
    this.#socket?.uncork();
  }
}

/** Cuts chunks into messages. It copies only a message that spans several chunks. */
class MessageReader {
  readonly #onMessage: (message: Uint8Array) => void;
  /** The start of a message that is not complete yet. */
  #held: Buffer[] = [];
  /** The bytes that it lacks, or that its length lacks. */
  #missingBytes = 0;

  constructor(onMessage: (message: Uint8Array) => void) {
    this.#onMessage = onMessage;
  }

  push(chunk: Buffer): void {
    let rest = chunk;
    while (this.#missingBytes > 0) {
      const part = rest.subarray(0, this.#missingBytes);
      this.#held.push(part);
      this.#missingBytes -= part.length;
      if (this.#missingBytes > 0) return;
      this.#cut(Buffer.concat(this.#held.splice(0)));
      rest = rest.subarray(part.length);
    }
    this.#cut(rest);
  }

  /** `bytes` begin with a length. */
  #cut(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; ) {
      const start = at + LENGTH_BYTES;
      const length = start <= bytes.length ? bytes.readUInt32LE(at) : 0;
      assert(length <= 2 * MESSAGE_BYTES_MAX, "both ends of a stream agree on where a message begins");
      if (start + length > bytes.length) {
        this.#held = [bytes.subarray(at)];
        this.#missingBytes = start + length - bytes.length;
        return;
      }
      // Not a Buffer: its `slice` shares the memory, which callers do not expect.
      this.#onMessage(new Uint8Array(bytes.buffer, bytes.byteOffset + start, length));
      at = start + length;
    }
  }
}
