/** A slice may remove this much even if it adds nothing. */
const ROWS_MIN = 1024;
const BYTES_MIN = 4 * 1024 * 1024;

/**
 * How many rows of compacted changes a slice may remove: about twice what it adds, so that a backlog shrinks and no
 * slice is slow.
 */
export class TrimAllowance {
  #rows = ROWS_MIN;
  #bytes = BYTES_MIN;

  /** Call for each row of changes that the slice adds. */
  add(bytes: number): void {
    this.#rows += 2;
    this.#bytes += 2 * bytes;
  }

  /** What is left. */
  get bytes(): number {
    return this.#bytes;
  }

  get isSpent(): boolean {
    return this.#rows <= 0 || this.#bytes <= 0;
  }

  /** Call when a row of this many bytes is removed. */
  take(bytes: number): void {
    this.#rows--;
    this.#bytes -= bytes;
  }
}
