// The gateway's stream to its node is first in, first out. A burst of large values would fill it, and a lease's renewal would
// wait behind them. So long writes stay here while the stream is full, and enter it in round-robin among their senders.

import { Share } from "../../core/admission/share.ts";
import type { MessageStream } from "../../core/base/seams.ts";
import type { CallTerms } from "../../core/calls/call.ts";

/** A busy node reads about this much in one pass of its event loop. */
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

  /** Removes and yields the next write, for as long as the stream has capacity. */
  *due(): Iterable<Write> {
    while (!this.isEmpty && this.#hasCapacity()) {
      const next = this.#waiting.shift();
      if (next === undefined) continue;
      next.line.count(-1, -next.cost);
      yield next.write;
    }
  }

  /** Forgets the writes that have ended. While the node is frozen, nothing else frees their memory. */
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
