import { concatBytes } from "../../../src/core/base/bytes.ts";
import type { MessageStream, Timers } from "../../../src/core/base/seams.ts";

/** One end of a stream in virtual time. */
export class MemoryStream implements MessageStream {
  readonly other: MemoryStream;
  /** The timers of the process that owns this end. */
  timers: Timers;
  /** The length of each message that this end has sent. */
  readonly sent: number[] = [];
  /** Set by tests to simulate a full stream. */
  unsentBytes = 0;
  readonly #queued: Uint8Array[] = [];
  readonly #arrived: Uint8Array[] = [];
  #handler: ((message: Uint8Array) => void) | undefined;

  constructor(timers: Timers, other?: MemoryStream) {
    this.timers = timers;
    this.other = other ?? new MemoryStream(timers, this);
  }

  send(head: Uint8Array, body: Uint8Array): void {
    this.#queued.push(concatBytes([head, body]));
    this.sent.push(head.length + body.length);
  }

  flush(): void {
    if (this.#queued.length === 0) return;
    this.other.#arrived.push(...this.#queued.splice(0));
    this.other.timers.soon(() => this.other.#deliver());
  }

  onMessage(handler: (message: Uint8Array) => void): void {
    this.#handler = handler;
    this.#deliver();
  }

  #deliver(): void {
    if (this.#handler !== undefined) for (const message of this.#arrived.splice(0)) this.#handler(message);
  }
}
