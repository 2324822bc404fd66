import { assert } from "../../base/assert.ts";

/**
 * Tracks which of the latest `size` numbers were seen. Older numbers are treated as seen. Provides packet replay
 * protection and message deduplication in constant memory. Source: RFC 6479.
 */
export class SlidingWindow {
  readonly #size: number;
  /** Bit `number % size`; bits of numbers above the highest are clear. Grown lazily to save memory on idle links. */
  #bits = new Uint32Array(1);
  #highest = -1;

  /** `size` is a power of two, at least 32. */
  constructor(size: number) {
    assert(size >= 32 && (size & (size - 1)) === 0, `window of ${size} is not a power of two >= 32`);
    this.#size = size;
  }

  /** Whether the number was added, or is too old to tell. */
  isSeen(number: number): boolean {
    if (number > this.#highest) return false;
    if (number <= this.#highest - this.#size) return true;
    return this.#isSet(number);
  }

  add(number: number): void {
    assert(!this.isSeen(number), "a number is added once");
    while (32 * this.#bits.length < Math.min(number + 1, this.#size)) this.#grow();
    if (number - this.#highest >= this.#size) this.#bits.fill(0);
    else for (let next = this.#highest + 1; next < number; next++) this.#clear(next);
    if (number > this.#highest) this.#highest = number;
    const index = this.#index(number);
    this.#bits[index >>> 5] = (this.#bits[index >>> 5] as number) | (1 << (index & 31));
  }

  #grow(): void {
    const bits = new Uint32Array(2 * this.#bits.length);
    bits.set(this.#bits);
    this.#bits = bits;
  }

  /** The size is a power of two that divides 2^32, so the low 32 bits of the number are enough. */
  #index(number: number): number {
    return (number >>> 0) & (this.#size - 1);
  }

  #isSet(number: number): boolean {
    const index = this.#index(number);
    return (((this.#bits[index >>> 5] as number) >>> (index & 31)) & 1) === 1;
  }

  #clear(number: number): void {
    const index = this.#index(number);
    this.#bits[index >>> 5] = (this.#bits[index >>> 5] as number) & ~(1 << (index & 31));
  }
}
