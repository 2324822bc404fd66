import { compareBytes, EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { Environment } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";

/**
 * Identifies rows that can be appended to a table, which halves the page usage of large rows. Every put into the table
 * must come from here and be committed in that order.
 */
export class TableEnd {
  readonly #table: string;
  /** An upper bound on the table's keys. */
  #highest: Uint8Array;

  constructor(environment: Pick<Environment, "lastKey">, table: string) {
    this.#table = table;
    this.#highest = environment.lastKey(table) ?? EMPTY_BYTES;
  }

  put(key: Uint8Array, value: Uint8Array): RowOperation {
    const isLast = compareBytes(key, this.#highest) > 0;
    if (isLast) this.#highest = key;
    return { table: this.#table, key, value, isLast };
  }
}
