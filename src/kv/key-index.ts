import { assert } from "../base/assert.ts";
import { keyText } from "./key-text.ts";

/** A cell holds an item's number plus one in these bits, and the upper bits of its hash above them. */
const ITEM_MASK = 2 ** 22 - 1;
/** Clients can choose keys that collide. Such keys go to a Map, whose hash they cannot predict. */
const PROBES_MAX = 16;
const NOWHERE = -1;

/** FNV-1a, with the upper bits folded into the lower ones. */
export function keyHash(key: Uint8Array): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ (key[at] as number), 0x01000193);
  return hash ^ (hash >>> 15);
}

/** Tells an index where its items keep their keys. */
export interface ItemKeys<Item> {
  keyOf(item: Item): Uint8Array;
  hasKey(item: Item, key: Uint8Array): boolean;
}

/**
 * A hash table from keys to items that hold those keys. A Map would need a string for every lookup, and would leave
 * one for each key to the garbage collector. `hash` is always `keyHash(key)`.
 */
export class KeyIndex<Item> {
  readonly #keys: ItemKeys<Item>;
  readonly #items: Item[] = [];
  readonly #hashes: number[] = [];
  /** Probed linearly, and at most half full. Its length is a power of two. */
  #cells = [0, 0, 0, 0, 0, 0, 0, 0];
  #crowded: Map<string, number> | undefined;

  constructor(keys: ItemKeys<Item>) {
    this.#keys = keys;
  }

  /** In the order in which their keys were added. */
  get items(): readonly Item[] {
    return this.#items;
  }

  get(key: Uint8Array, hash: number): Item | undefined {
    const number = this.#numberOf(key, hash);
    return number === NOWHERE ? undefined : this.#items[number];
  }

  /** Returns whether the key is new. */
  set(key: Uint8Array, hash: number, item: Item): boolean {
    const number = this.#numberOf(key, hash);
    if (number === NOWHERE) this.add(hash, item);
    else this.#items[number] = item;
    return number === NOWHERE;
  }

  /** Adds an item whose key is known to be absent. */
  add(hash: number, item: Item): void {
    this.#hashes.push(hash);
    const count = this.#items.push(item);
    if (2 * count > this.#cells.length) this.#grow();
    else this.#place(count - 1);
  }

  /** Takes back the last `add`. No other key was placed after it, so no probe depends on its cell. */
  removeLast(): void {
    const key = this.#keys.keyOf(this.#items.at(-1) as Item);
    const cell = this.#cellOf(key, this.#hashes.pop() as number);
    if (cell === NOWHERE) this.#crowded?.delete(keyText(key));
    else this.#cells[cell] = 0;
    this.#items.pop();
  }

  #numberOf(key: Uint8Array, hash: number): number {
    const cell = this.#cellOf(key, hash);
    if (cell === NOWHERE) return this.#crowded?.get(keyText(key)) ?? NOWHERE;
    return ((this.#cells[cell] as number) & ITEM_MASK) - 1;
  }

  /** The cell of the key, or else the first free one. */
  #cellOf(key: Uint8Array | undefined, hash: number): number {
    const cells = this.#cells;
    for (let probe = 0; probe < PROBES_MAX; probe++) {
      const cell = (hash + probe) & (cells.length - 1);
      const content = cells[cell] as number;
      if (content === 0) return cell;
      if (key === undefined || ((content ^ hash) & ~ITEM_MASK) !== 0) continue;
      if (this.#keys.hasKey(this.#items[(content & ITEM_MASK) - 1] as Item, key)) return cell;
    }
    return NOWHERE;
  }

  #place(number: number): void {
    const hash = this.#hashes[number] as number;
    const cell = this.#cellOf(undefined, hash);
    if (cell !== NOWHERE) {
      this.#cells[cell] = (hash & ~ITEM_MASK) | (number + 1);
      return;
    }
    this.#crowded ??= new Map();
    this.#crowded.set(keyText(this.#keys.keyOf(this.#items[number] as Item)), number);
  }

  #grow(): void {
    const length = 4 * this.#cells.length;
    assert(length / 2 < ITEM_MASK, "the number of every item fits a cell");
    this.#cells = new Array<number>(length).fill(0);
    this.#crowded = undefined;
    for (let number = 0; number < this.#items.length; number++) this.#place(number);
  }
}
