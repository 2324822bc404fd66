/** A set of page numbers below a limit, with one bit for each page. */
export class PageSet {
  size = 0;
  readonly #bits: Uint8Array;

  constructor(limit: number) {
    this.#bits = new Uint8Array(Math.ceil(limit / 8));
  }

  /** Returns false if the page is already in the set. */
  add(page: number): boolean {
    const at = Math.floor(page / 8);
    const bit = 1 << (page % 8);
    const bits = this.#bits[at] as number;
    if ((bits & bit) !== 0) return false;
    this.#bits[at] = bits | bit;
    this.size++;
    return true;
  }

  /** Returns a page that is in both sets, if any. */
  sharedWith(other: PageSet): number | undefined {
    for (let at = 0; at < this.#bits.length; at++) {
      const shared = (this.#bits[at] as number) & (other.#bits[at] ?? 0);
      if (shared !== 0) return 8 * at + 31 - Math.clz32(shared);
    }
    return undefined;
  }
}
