/** A change moves at most this many pointers. A million items take about 8,000 chunks. */
const CHUNK_ITEMS_MAX = 256;

/**
 * A sorted set in short arrays, like a B-tree of two levels. It takes about 10 bytes per item, a third of what a Map
 * does, and never stops to rehash or sort. `Key` is the part of an item that orders it.
 *
 * A change invalidates running iterators. A reader that pauses iterates over a `copy`.
 */
export class SortedList<Key, Item extends Key = Key> {
  readonly #isBelow: (left: Key, right: Key) => boolean;
  /** No chunk is empty. */
  #chunks: Item[][] = [];
  /** The chunks that no copy shares. The others are replaced when they change. */
  #owned = new WeakSet<Item[]>();
  #size = 0;

  constructor(isBelow: (left: Key, right: Key) => boolean) {
    this.#isBelow = isBelow;
  }

  get size(): number {
    return this.#size;
  }

  get first(): Item | undefined {
    return this.#chunks[0]?.[0];
  }

  get(key: Key): Item | undefined {
    const chunk = this.#chunks[this.#chunkOf(key)];
    const item = chunk?.[this.#indexIn(chunk, key)];
    return item === undefined || this.#isBelow(key, item) ? undefined : item;
  }

  /** Adds the item, or replaces the one with its key. */
  set(item: Item): void {
    this.#change(item, item);
  }

  delete(key: Key): void {
    this.#change(key, undefined);
  }

  clear(): void {
    [this.#chunks, this.#size] = [[], 0];
  }

  /** The number of items from `start` up to, but not including, `end`. */
  count(start: Key, end: Key): number {
    const [first, last] = [this.#chunkOf(start), this.#chunkOf(end)];
    let count = this.#indexIn(this.#chunks[last], end) - this.#indexIn(this.#chunks[first], start);
    for (let at = first; at < last; at++) count += (this.#chunks[at] as Item[]).length;
    return count;
  }

  /** Yields the items in order, from the first that is not below `start`. */
  *from(start: Key): Generator<Item> {
    let at = this.#chunkOf(start);
    for (let index = this.#indexIn(this.#chunks[at], start); at < this.#chunks.length; at++, index = 0)
      for (const chunk = this.#chunks[at] as Item[]; index < chunk.length; index++)
        yield chunk[index] as Item;
  }

  /** Takes microseconds, because both lists share each chunk until one of them changes it. */
  copy(): SortedList<Key, Item> {
    const copy = new SortedList<Key, Item>(this.#isBelow);
    [copy.#chunks, copy.#size] = [this.#chunks.slice(), this.#size];
    this.#owned = new WeakSet();
    return copy;
  }

  #change(key: Key, item: Item | undefined): void {
    const at = this.#chunkOf(key);
    const stored = this.#chunks[at] ?? [];
    const chunk = this.#owned.has(stored) ? stored : stored.slice();
    const index = this.#indexIn(chunk, key);
    const { length } = chunk;
    const isFound = index < length && !this.#isBelow(key, chunk[index] as Item);
    if (item === undefined) chunk.splice(index, Number(isFound));
    else if (isFound || index === length) chunk[index] = item;
    else chunk.splice(index, 0, item);
    this.#size += chunk.length - length;
    const next = this.#chunks[at + 1];
    if (next !== undefined && chunk.length < CHUNK_ITEMS_MAX / 4) this.#replace(at, 2, chunk.concat(next));
    else if (chunk !== stored || chunk.length === 0 || chunk.length > CHUNK_ITEMS_MAX)
      this.#replace(at, 1, chunk);
  }

  #replace(at: number, count: number, items: Item[]): void {
    const half = items.length >> 1;
    const chunks = items.length > CHUNK_ITEMS_MAX ? [items.slice(0, half), items.slice(half)] : [items];
    for (const chunk of chunks) this.#owned.add(chunk);
    this.#chunks.splice(at, count, ...(items.length === 0 ? [] : chunks));
  }

  /** The first chunk that does not end below the key, or else the last one. */
  #chunkOf(key: Key): number {
    let low = 0;
    for (let high = this.#chunks.length - 1; low < high;) {
      const middle = (low + high) >>> 1;
      const chunk = this.#chunks[middle] as Item[];
      if (this.#isBelow(chunk[chunk.length - 1] as Item, key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #indexIn(chunk: readonly Item[] | undefined, key: Key): number {
    let low = 0;
    for (let high = chunk?.length ?? 0; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#isBelow(chunk?.[middle] as Item, key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
