// The two signs that packets are larger than their path's MTU.

/** Large packets lost for this many round trips in a row, and for LOST_MS_MAX, mean a black hole. */
const LOST_ROUNDS_MAX = 8;
const LOST_MS_MAX = 1000;
/** After this many large packets, and at most once in CHECK_MS, a link checks that they were not fragmented. */
const CHECK_PACKETS = 64;
const CHECK_MS = 1000;

/** A path that drops large packets silently. */
export class BlackHole {
  #rounds = 0;
  #firstMs = 0;
  #lastMs = Number.NEGATIVE_INFINITY;

  get isDetected(): boolean {
    return this.#rounds >= LOST_ROUNDS_MAX && this.#lastMs - this.#firstMs >= LOST_MS_MAX;
  }

  /** Call for each large packet that arrives. */
  onArrived(): void {
    this.#rounds = 0;
  }

  /** Call for each large packet that is lost. Those that were in flight together count once. */
  onLost(sentMs: number, nowMs: number): void {
    if (sentMs <= this.#lastMs) return;
    this.#lastMs = nowMs;
    if (this.#rounds++ === 0) this.#firstMs = nowMs;
  }
}

/** Samples the host's count of fragmented packets, which covers all its senders. */
export class Fragments {
  /** Set once there were fragments for at least half of the large packets between two samples. */
  areUsual = false;
  readonly #read: () => number;
  #sample = { count: 0, atMs: 0 };
  #largeSince = 0;

  constructor(read: () => number) {
    this.#read = read;
  }

  onLargePacket(nowMs: number): void {
    const large = ++this.#largeSince;
    if (large < CHECK_PACKETS || nowMs - this.#sample.atMs < CHECK_MS) return;
    if (this.take(nowMs) * 2 >= large) this.areUsual = true;
  }

  /** The number of packets fragmented since the last sample. */
  take(nowMs: number): number {
    const before = this.#sample.count;
    this.#sample = { count: this.#read(), atMs: nowMs };
    this.#largeSince = 0;
    return this.#sample.count - before;
  }
}
