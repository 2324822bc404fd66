import { firstAtLeast } from "../base/lists.ts";

/**
 * A lazily sorted set of strings. Additions are buffered until the next read. Removed strings are purged using
 * `isPresent` once they make up half of the sorted list, which limits the overhead to a factor of two.
 */
export class SortedKeys {
  readonly #isPresent: (text: string) => boolean;
  #sorted: string[] = [];
  readonly #added = new Set<string>();
  #removedCount = 0;

  constructor(isPresent: (text: string) => boolean) {
    this.#isPresent = isPresent;
  }

  /** The caller must not add a string that is already in the set. */
  add(text: string): void {
    this.#added.add(text);
  }

  remove(text: string): void {
    if (this.#added.delete(text)) return;
    this.#removedCount++;
    if (this.#removedCount * 2 > this.#sorted.length) this.#sweep();
  }

  /** Yields strings in order from `start`, possibly including removed ones. */
  *from(start: string): Iterable<string> {
    this.#settle();
    const sorted = this.#sorted;
    for (let index = firstAtLeast(sorted, start, String); index < sorted.length; index++)
      yield sorted[index] as string;
  }

  #settle(): void {
    if (this.#added.size === 0) return;
    const added = [...this.#added].sort(ascending);
    this.#sorted = mergeUnique(this.#sorted, added);
    this.#added.clear();
  }

  #sweep(): void {
    this.#sorted = this.#sorted.filter(this.#isPresent);
    this.#removedCount = 0;
  }
}

function ascending(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

/** Drops duplicates: a string that was removed and added again may be in both lists, or twice in one. */
function mergeUnique(left: readonly string[], right: readonly string[]): string[] {
  const merged: string[] = [];
  let leftIndex = 0;
  let rightIndex = 0;
  while (leftIndex < left.length || rightIndex < right.length) {
    const fromLeft = left[leftIndex];
    const fromRight = right[rightIndex];
    const takesLeft = fromRight === undefined || (fromLeft !== undefined && fromLeft <= fromRight);
    const text = (takesLeft ? fromLeft : fromRight) as string;
    if (takesLeft) leftIndex++;
    else rightIndex++;
    if (merged[merged.length - 1] !== text) merged.push(text);
  }
  return merged;
}
