import type { Sizes } from "../sizes.ts";

/** The approximate time that a log commit waits for one flush piece. */
const PIECE_MS = 20;
/** The pause after each piece, which yields the disk to the log. A throttled disk regains some quota meanwhile. */
export const PAUSE_MS = 30;
/** A state that falls behind writes larger pieces, which increases disk throughput. */
const HURRY = 4;

/**
 * Adapts the page limit of flush pieces. The limit decreases immediately but increases only between flushes, because a
 * disk appears fast while pages are contiguous, or until its burst quota runs out.
 */
export class DiskPace {
  readonly #sizes: Sizes;
  #pages: number;
  /** The pages per PIECE_MS achieved by the slowest piece of this flush. */
  #slowest: number | undefined;

  constructor(sizes: Sizes) {
    this.#sizes = sizes;
    this.#pages = sizes.piecePagesMin;
  }

  pages(isBehind: boolean): number {
    return this.#pages * (isBehind ? HURRY : 1);
  }

  onPiece(pages: number, tookMs: number): void {
    // A small commit is dominated by sync time, so it is a poor measure of disk throughput.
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
