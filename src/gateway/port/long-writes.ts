// The stream from the gateway to its node is FIFO, so a burst of large values would block lease renewals. While the
// stream is full, large writes are queued here and admitted round-robin by sender.

import { Share } from "../../core/admission/share.ts";
import type { MessageStream } from "../../core/base/seams.ts";
import type { CallTerms } from "../../core/calls/call.ts";

/** Approximate bytes that a busy node reads per event loop iteration. */
const STREAM_BYTES_MAX = 256 * 1024;
/** Shorter commands are never delayed. */
const LONG_BYTES_MIN = 1024;

interface Waiting<Write> {
  readonly cost: number;
  readonly write: Write;
  readonly line: Share<Waiting<Write>>;
}

/** Writes waiting for the stream, with one queue per sender and connection. */
export class LongWrites<Write extends { readonly options: Pick<CallTerms, "requester"> }> {
  readonly #stream: Pick<MessageStream, "unsentBytes">;
  readonly #waiting = new Share<Waiting<Write>>();

  constructor(stream: Pick<MessageStream, "unsentBytes">) {
    this.#stream = stream;
  }

  get isEmpty(): boolean {
    return this.#waiting.open === 0;
  }

  /** False if the write may enter the stream now. `bytes` is the length of its command. */
  keepsBack(write: Write, bytes: number): boolean {
    if (bytes < LONG_BYTES_MIN || (this.isEmpty && this.#hasCapacity())) return false;
    const { requester } = write.options;
    const line = this.#waiting.child(requester?.sender).child(requester?.connection);
    line.count(1, bytes);
    line.push({ cost: bytes, write, line });
    return true;
  }

  /** Dequeues writes while the stream has capacity. */
  *due(): Iterable<Write> {
    while (!this.isEmpty && this.#hasCapacity()) {
      const next = this.#waiting.shift();
      if (next === undefined) continue;
      next.line.count(-1, -next.cost);
      yield next.write;
    }
  }

  /** Drops finished writes. While the node is frozen, nothing else frees their memory. */
  prune(hasEnded: (write: Write) => boolean): void {
    for (const items of this.#waiting.lines())
      items.filter(({ write, cost, line }) => {
        if (!hasEnded(write)) return true;
        line.count(-1, -cost);
        return false;
      });
    this.#waiting.prune();
  }

  #hasCapacity(): boolean {
    return this.#stream.unsentBytes < STREAM_BYTES_MAX;
  }
}
