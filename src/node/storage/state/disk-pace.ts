import type { Sizes } from "../sizes.ts";

/** A commit of the log waits about this long behind a piece of a flush. */
const PIECE_MS = 20;
/**
 * The state pauses this long after each piece, and leaves the disk to the log. A throttled disk regains some quota
 * meanwhile.
 */
export const PAUSE_MS = 30;
/** A state that falls behind writes larger pieces, which increases disk throughput. */
const HURRY = 4;

/**
 * Learns how many pages a piece of a flush may have. The number falls at once but rises only between flushes, because a
 * disk seems fast while the pages lie side by side, or until it has used up a burst.
 */
export class DiskPace {
  readonly #sizes: Sizes;
  #pages: number;
  /** What the slowest piece of this flush would have written in PIECE_MS. */
  #slowest: number | undefined;

  constructor(sizes: Sizes) {
    this.#sizes = sizes;
    this.#pages = sizes.piecePagesMin;
  }

  pages(isBehind: boolean): number {
    return this.#pages * (isBehind ? HURRY : 1);
  }

  onPiece(pages: number, tookMs: number): void {
    // A small commit spends most of its time on syncs, so it says little about the disk's throughput.
    if (pages < this.#pages / 2) return;
    this.#slowest = Math.min(this.#slowest ?? this.#sizes.piecePagesMax, (pages * PIECE_MS) / tookMs);
    this.#pages = Math.max(this.#sizes.piecePagesMin, Math.min(this.#pages, this.#slowest));
  }

  onFlushEnd(): void {
    if (this.#slowest !== undefined && this.#slowest > this.#pages)
      this.#pages = Math.min(2 * this.#pages, this.#slowest);
    this.#slowest = undefined;
  }
}
