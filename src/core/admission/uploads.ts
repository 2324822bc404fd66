import { assert } from "../base/assert.ts";
import type { Timer, Timers } from "../base/seams.ts";
import { Share } from "./share.ts";

/** Maximum bytes of large bodies in flight. One sender may use only half, which leaves room for the others. */
export const CAPACITY_BYTES = 16 * 2 ** 20;
/** Slower uploads stop counting toward the limit until complete, so that a slow sender cannot block others. */
export const READING_MS = 500;
/** Slower requests also stop counting toward the limit, because they may be waiting for a lock. */
export const SERVING_MS = 5_000;

/** A request with a large body. */
export interface Upload {
  readonly sender: string;
  /** The expected size of its body. */
  readonly bytes: number;
  /** Maximum time in the queue. */
  readonly waitMs: number;
  /** At most one of these is called. */
  readonly begin: () => void;
  readonly refuse: () => void;
}

interface Sender {
  heldBytes: number;
  readonly waiting: Set<Upload>;
  /** Holds one bid while the sender has queued uploads and uses less than half of the capacity. */
  readonly share: Share<Bid>;
}

interface Bid {
  readonly cost: number;
  readonly sender: Sender;
}

/**
 * Decides when a large body is read. Until then, TCP backpressure holds the data at the sender. A body counts against
 * the capacity until its request is served, so bodies come in only as fast as the cluster takes them.
 */
export class Uploads {
  readonly #timers: Pick<Timers, "after">;
  readonly #onLate: (upload: Upload) => void;
  readonly #bids = new Share<Bid>();
  readonly #senders = new Map<string, Sender>();
  /** Timeouts for queued uploads and for capacity reservations. */
  readonly #open = new Map<Upload, { readonly heldBytes: number; readonly timer: Timer }>();
  #heldBytes = 0;

  /** `onLate` must reject an upload that timed out in the queue. */
  constructor(timers: Pick<Timers, "after">, onLate: (upload: Upload) => void) {
    this.#timers = timers;
    this.#onLate = onLate;
  }

  add(upload: Upload): void {
    const timer = this.#timers.after(upload.waitMs, () => {
      this.end(upload);
      this.#onLate(upload);
    });
    this.#open.set(upload, { heldBytes: 0, timer });
    this.#senderOf(upload).waiting.add(upload);
    this.#run(upload);
  }

  /** Call with the actual size once the body has been received. */
  onRead(upload: Upload, bytes: number): void {
    this.#hold(upload, bytes, SERVING_MS);
    this.#run(upload);
  }

  /** Releases the upload's capacity, or removes it from the queue. */
  end(upload: Upload): void {
    this.#release(upload);
    this.#run(upload);
  }

  #run(changed: Upload): void {
    this.#bid(changed);
    while (this.#heldBytes < CAPACITY_BYTES) {
      const sender = this.#bids.shift()?.sender;
      if (sender === undefined) return;
      const next = nextOf(sender);
      if (next === undefined) continue;
      this.#hold(next, next.bytes, READING_MS);
      this.#bid(next);
      next.begin();
    }
  }

  /** Queues a bid for this upload's sender, or removes the sender if it has no uploads left. */
  #bid(upload: Upload): void {
    const sender = this.#senderOf(upload);
    const next = nextOf(sender);
    if (next !== undefined && sender.share.items.length === 0)
      sender.share.push({ cost: next.bytes, sender });
    if (sender.waiting.size === 0 && sender.heldBytes === 0) this.#senders.delete(upload.sender);
  }

  #hold(upload: Upload, heldBytes: number, forMs: number): void {
    this.#release(upload);
    this.#open.set(upload, { heldBytes, timer: this.#timers.after(forMs, () => this.end(upload)) });
    this.#senderOf(upload).heldBytes += heldBytes;
    this.#heldBytes += heldBytes;
  }

  #release(upload: Upload): void {
    const open = this.#open.get(upload);
    if (open === undefined) return;
    this.#open.delete(upload);
    open.timer.cancel();
    const sender = this.#senderOf(upload);
    sender.waiting.delete(upload);
    sender.heldBytes -= open.heldBytes;
    this.#heldBytes -= open.heldBytes;
    assert(sender.heldBytes >= 0 && sender.heldBytes <= this.#heldBytes, "only held bytes are freed");
  }

  #senderOf({ sender: name }: Upload): Sender {
    const sender = this.#senders.get(name) ?? {
      heldBytes: 0,
      waiting: new Set(),
      share: new Share(this.#bids),
    };
    this.#senders.set(name, sender);
    return sender;
  }
}

function nextOf({ heldBytes, waiting: [next] }: Sender): Upload | undefined {
  return heldBytes < CAPACITY_BYTES / 2 ? next : undefined;
}
