/** Source: Cardwell and others 2016, "BBR: congestion-based congestion control". */
const ROUNDS = 10;
const GROWTH = 1.25;
const STALLED_ROUNDS = 3;
/** After this many round trips without growth, a larger window is tried again. */
const RETRY_ROUNDS = 12;
/** If a round trip delivered less than this, the sender was idle, so the sample says nothing about path capacity. */
const BUSY_BYTES_MIN = 8192;

/** Bytes delivered in each recent round trip: a lower bound on path capacity, regardless of loss. */
export class Deliveries {
  readonly #rounds: number[] = [];
  #bytes = 0;
  #sinceMs = Number.NEGATIVE_INFINITY;
  /** Bytes per round trip at the last growth. */
  #fullBytes = 0;
  #stalled = 0;

  /** Maximum bytes delivered in a recent round trip. */
  get bestBytes(): number {
    return Math.max(0, ...this.#rounds);
  }

  /** Whether a larger window may still increase throughput. */
  get isGrowing(): boolean {
    return this.#stalled < STALLED_ROUNDS;
  }

  onAcked({ bytes, sentMs }: { bytes: number; sentMs: number }, nowMs: number): void {
    this.#bytes += bytes;
    if (sentMs < this.#sinceMs) return;
    this.#endRound();
    this.#sinceMs = nowMs;
  }

  #endRound(): void {
    const startsOver = this.#bytes < BUSY_BYTES_MIN || this.#stalled >= RETRY_ROUNDS;
    if (startsOver || this.#bytes >= this.#fullBytes * GROWTH) {
      this.#fullBytes = this.#bytes;
      this.#stalled = 0;
    } else this.#stalled++;
    this.#rounds.push(this.#bytes);
    if (this.#rounds.length > ROUNDS) this.#rounds.shift();
    this.#bytes = 0;
  }
}
