/** Capacities are powers of two. */
const CAPACITY_MIN = 4;
/** A queue above this capacity releases its memory once empty. */
const CAPACITY_KEPT_MAX = 1024;

/** A ring buffer queue that does not allocate in steady state. */
export class Fifo<T> {
  #ring = new Array<T | undefined>(CAPACITY_MIN).fill(undefined);
  #head = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(item: T): void {
    if (this.#length === this.#ring.length) this.#resize(2 * this.#length);
    this.#ring[this.#placeOf(this.#length++)] = item;
  }

  peek(): T | undefined {
    return this.#ring[this.#head];
  }

  /** The item `index` positions after the first; `index` is in [0, length). */
  get(index: number): T {
    return this.#ring[this.#placeOf(index)] as T;
  }

  set(index: number, item: T): void {
    this.#ring[this.#placeOf(index)] = item;
  }

  shift(): T | undefined {
    if (this.#length === 0) return undefined;
    const item = this.#ring[this.#head];
    this.#ring[this.#head] = undefined;
    this.#head = this.#placeOf(1);
    if (--this.#length === 0 && this.#ring.length > CAPACITY_KEPT_MAX) this.#resize(CAPACITY_MIN);
    return item;
  }

  /** Keeps, in order, the items for which `isKept` returns true. */
  filter(isKept: (item: T) => boolean): void {
    for (let left = this.#length; left > 0; left--) {
      const item = this.shift() as T;
      if (isKept(item)) this.push(item);
    }
  }

  #placeOf(index: number): number {
    return (this.#head + index) & (this.#ring.length - 1);
  }

  #resize(capacity: number): void {
    const ring = new Array<T | undefined>(capacity).fill(undefined);
    for (let index = 0; index < this.#length; index++) ring[index] = this.get(index);
    this.#ring = ring;
    this.#head = 0;
  }
}
