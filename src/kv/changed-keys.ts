import { equalBytes } from "../base/bytes.ts";
import type { KeyRecord } from "./key-record.ts";
import { KeyIndex, NOWHERE, type NumberedKeys } from "./memtable/key-index.ts";
import type { KeyRow } from "./state.ts";

/** A key's row of the slot. */
export interface ChangedKey extends KeyRow {
  record: KeyRecord | undefined;
}

/** The keys that one slot has changed. `hash` is always `keyHash(key)`. */
export class ChangedKeys implements NumberedKeys {
  /** In order of their first change. */
  readonly rows: ChangedKey[] = [];
  readonly #index: KeyIndex;

  constructor(expected?: number) {
    this.#index = new KeyIndex(this, expected);
  }

  get(key: Uint8Array, hash: number): ChangedKey | undefined {
    const number = this.#index.numberOf(key, hash);
    return number === NOWHERE ? undefined : this.rows[number];
  }

  /** Adds the row of a key that is known to be absent. */
  add(hash: number, row: ChangedKey): void {
    this.rows.push(row);
    this.#index.add(hash);
  }

  set(hash: number, row: ChangedKey): void {
    const number = this.#index.numberOf(row.key, hash);
    if (number === NOWHERE) this.add(hash, row);
    else this.rows[number] = row;
  }

  /** Takes back the last `add`. */
  removeLast(): void {
    this.#index.removeLast();
    this.rows.pop();
  }

  keyOf(number: number): Uint8Array {
    return (this.rows[number] as ChangedKey).key;
  }

  hasKey(number: number, key: Uint8Array): boolean {
    return equalBytes(this.keyOf(number), key);
  }
}
