import { PAGE_BYTES } from "../disk.ts";

/**
 * How many rows of compacted changes a slice may remove: about twice what it adds, so that a backlog shrinks and no
 * slice is slow.
 */
export class TrimAllowance {
  #rows: number;
  #bytes: number;

  constructor(rowsMin: number) {
    this.#rows = rowsMin;
    this.#bytes = rowsMin * PAGE_BYTES;
  }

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
