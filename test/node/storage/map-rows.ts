import { compareBytes } from "../../../src/core/base/bytes.ts";
import { keyText, textBytes } from "../../../src/core/kv/key-text.ts";
import type { RangeBounds, Row } from "../../../src/node/storage/disk.ts";
import type { RowOperation } from "../../../src/node/storage/format/record.ts";
import type { RowReader } from "../../../src/node/storage/log/recent-rows.ts";

/** The simplest model of an environment. */
export class MapRows implements RowReader {
  readonly #tables = new Map<string, Map<string, Uint8Array>>();

  apply(operations: readonly RowOperation[]): void {
    for (const { table, key, value } of operations) {
      const rows = this.#tables.get(table) ?? new Map<string, Uint8Array>();
      this.#tables.set(table, rows);
      if (value === undefined) rows.delete(keyText(key));
      else rows.set(keyText(key), value);
    }
  }

  get(table: string, key: Uint8Array): Uint8Array | undefined {
    return this.#tables.get(table)?.get(keyText(key));
  }

  range(table: string, { start, end }: RangeBounds): Row[] {
    return [...(this.#tables.get(table) ?? [])]
      .map(([text, value]) => ({ key: textBytes(text), value }))
      .filter(({ key }) => compareBytes(key, start) >= 0 && compareBytes(key, end) < 0)
      .sort((left, right) => compareBytes(left.key, right.key));
  }

  keys(table: string, bounds: RangeBounds): Uint8Array[] {
    return this.range(table, bounds).map(({ key }) => key);
  }
}
