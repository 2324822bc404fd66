import type { Timer, Timers } from "../../core/base/seams.ts";
import { Intake } from "./intake.ts";

/** The bytes of large bodies that may be under way. One sender gets half, so that there is room for the others. */
export const ROOM_BYTES = 16 * 2 ** 20;
/** A body that takes longer to arrive gives its room up until it is complete, so that a slow sender blocks no other. */
export const READING_MS = 500;
/** A request that takes longer gives its room up, too: it may be waiting for a lock. */
export const SERVING_MS = 5_000;

/** A request with a large body. */
export interface Upload {
  readonly sender: string;
  /** The expected size of its body. */
  readonly bytes: number;
  /** How long it may wait for room. */
  readonly waitMs: number;
  /** At most one of these is called. */
  readonly begin: () => void;
  readonly refuse: () => void;
}

interface Sender {
  heldBytes: number;
  readonly waiting: Set<Upload>;
}

/**
 * Decides when a large body is read. Until then its bytes stay with the sender, because TCP pushes back. A body holds
 * its room until its request is served, so bodies come in only as fast as the cluster takes them.
 */
export class Uploads {
  readonly #timers: Pick<Timers, "after">;
  /** Node reads and discards the body of a refused request. Hundreds of them at once would stall the loop. */
  readonly #refusals: Intake;
  /** In the order of their turns. */
  readonly #senders = new Map<string, Sender>();
  /** Each timer ends a wait, or a hold on room. */
  readonly #open = new Map<Upload, { readonly heldBytes: number; readonly timer: Timer }>();
  #heldBytes = 0;

  constructor(timers: Pick<Timers, "after" | "soon">) {
    this.#timers = timers;
    this.#refusals = new Intake(timers, 1);
  }

  add(upload: Upload): void {
    const timer = this.#timers.after(upload.waitMs, () => {
      this.end(upload);
      this.#refusals.add(upload.sender, upload.refuse);
    });
    this.#open.set(upload, { heldBytes: 0, timer });
    this.#senderOf(upload).waiting.add(upload);
    this.#run();
  }

  /** Call when the whole body has arrived, with its real size. */
  onRead(upload: Upload, bytes: number): void {
    this.#hold(upload, bytes, SERVING_MS);
    this.#run();
  }

  /** Gives up its room or its place in line, if it has one. */
  end(upload: Upload): void {
    this.#release(upload);
    this.#run();
  }

  #run(): void {
    for (const [name, sender] of this.#senders) {
      const [next] = sender.waiting;
      if (next === undefined && sender.heldBytes === 0) this.#senders.delete(name);
      if (next === undefined || sender.heldBytes >= ROOM_BYTES / 2 || this.#heldBytes >= ROOM_BYTES) continue;
      this.#senders.delete(name);
      this.#senders.set(name, sender);
      this.#hold(next, next.bytes, READING_MS);
      next.begin();
    }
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
  }

  #senderOf({ sender: name }: Upload): Sender {
    const sender = this.#senders.get(name) ?? { heldBytes: 0, waiting: new Set() };
    this.#senders.set(name, sender);
    return sender;
  }
}
