import { assert } from "../../base/assert.ts";
import { keyText } from "../key-text.ts";

/** A cell holds a key's number plus one in these bits, and the upper bits of its hash above them. */
const NUMBER_MASK = 2 ** 22 - 1;
const CELLS_MIN = 8;
/** Clients can choose keys that collide. Such keys go to a Map, whose hash they cannot predict. */
const PROBES_MAX = 16;
export const NOWHERE = -1;

/** Gives the index access to the keys, which its owner stores. */
export interface NumberedKeys {
  keyOf(number: number): Uint8Array;
  hasKey(number: number, key: Uint8Array): boolean;
}

/**
 * A hash table that numbers keys from 0 in insertion order. A Map would allocate a string for every lookup and every
 * key, adding GC pressure. `hash` is always `keyHash(key)`.
 */
export class KeyIndex {
  readonly #keys: NumberedKeys;
  readonly #hashes: number[] = [];
  /** Probed linearly, and at most half full. Its length is a power of two. */
  #cells: number[];
  #overflow: Map<string, number> | undefined;

  /** `expected` is the initial capacity. */
  constructor(keys: NumberedKeys, expected = 0) {
    this.#keys = keys;
    this.#cells = emptyCells(expected);
  }

  /** Returns NOWHERE if the key is absent. */
  numberOf(key: Uint8Array, hash: number): number {
    const cell = this.#cellOf(key, hash);
    if (cell === NOWHERE) return this.#overflow?.get(keyText(key)) ?? NOWHERE;
    return ((this.#cells[cell] as number) & NUMBER_MASK) - 1;
  }

  /** The likely number of the key with this hash, or NOWHERE if it is probably absent. */
  guess(hash: number): number {
    const cells = this.#cells;
    for (let probe = 0; probe < PROBES_MAX; probe++) {
      const content = cells[(hash + probe) & (cells.length - 1)] as number;
      if (content === 0) break;
      if (mayMatch(content, hash)) return (content & NUMBER_MASK) - 1;
    }
    return NOWHERE;
  }

  /** Assigns the next number to a new key. The owner must already store the key under that number. */
  add(hash: number): void {
    const count = this.#hashes.push(hash);
    if (2 * count > this.#cells.length) this.#grow();
    else this.#place(count - 1);
  }

  /**
   * Undoes the last `add`. The owner must still hold the key. No other key was placed after it, so no probe depends on
   * its cell.
   */
  removeLast(): void {
    const key = this.#keys.keyOf(this.#hashes.length - 1);
    const cell = this.#cellOf(key, this.#hashes.pop() as number);
    if (cell === NOWHERE) this.#overflow?.delete(keyText(key));
    else this.#cells[cell] = 0;
  }

  /** Returns the key's cell, or the first free cell. */
  #cellOf(key: Uint8Array | undefined, hash: number): number {
    const cells = this.#cells;
    for (let probe = 0; probe < PROBES_MAX; probe++) {
      const cell = (hash + probe) & (cells.length - 1);
      const content = cells[cell] as number;
      if (content === 0) return cell;
      if (key === undefined || !mayMatch(content, hash)) continue;
      if (this.#keys.hasKey((content & NUMBER_MASK) - 1, key)) return cell;
    }
    return NOWHERE;
  }

  #place(number: number): void {
    const hash = this.#hashes[number] as number;
    const cell = this.#cellOf(undefined, hash);
    if (cell !== NOWHERE) {
      this.#cells[cell] = (hash & ~NUMBER_MASK) | (number + 1);
      return;
    }
    this.#overflow ??= new Map();
    this.#overflow.set(keyText(this.#keys.keyOf(number)), number);
  }

  #grow(): void {
    this.#cells = emptyCells(2 * this.#cells.length);
    this.#overflow = undefined;
    for (let number = 0; number < this.#hashes.length; number++) this.#place(number);
  }
}

function mayMatch(content: number, hash: number): boolean {
  return ((content ^ hash) & ~NUMBER_MASK) === 0;
}

function emptyCells(keyCount: number): number[] {
  assert(keyCount < NUMBER_MASK / 2, "the number of every key fits a cell");
  let length = CELLS_MIN;
  while (length < 2 * keyCount) length *= 2;
  const cells = new Array<number>(length);
  // For a small per-slot index, a loop is cheaper than the runtime call that `fill` makes.
  for (let cell = 0; cell < length; cell++) cells[cell] = 0;
  return cells;
}
