import type { Execution } from "./reference/model.ts";

/** Records the on-disk state that the model leaves unspecified, to check that all members agree on it. */
export class ComparisonCache {
  readonly #payloadHashes = new WeakMap<Execution, string | number>();
  /** Indexed by watermark. */
  readonly #kept = new Map<number, string>();

  /** Returns false if another state has a different hash for this request. */
  isHashOf(execution: Execution, payloadHash: string | number): boolean {
    return this.#payloadHashes.getOrInsertComputed(execution, () => payloadHash) === payloadHash;
  }

  /**
   * Returns false if another state kept the rows of different slots at this watermark. The log alone must decide which
   * rows are dropped.
   */
  isKeptAt(watermark: number, slots: Iterable<number>): boolean {
    let count = 0;
    let sum = 0;
    let squares = 0;
    for (const slot of slots) {
      count++;
      sum += slot;
      squares += slot * slot;
    }
    const text = `${count} ${sum} ${squares}`;
    return this.#kept.getOrInsertComputed(watermark, () => text) === text;
  }
}
