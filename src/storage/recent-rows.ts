import { compareBytes, EMPTY_BYTES, equalBytes } from "../base/bytes.ts";
import { firstAtLeast } from "../base/lists.ts";
import { keyText } from "../kv/key-text.ts";
import type { RangeBounds, Row, RowOperation } from "./lmdb-environment.ts";

/** The reads of an environment. Callers must not change the bytes, and must consume ranges within the turn. */
export interface RowReader {
  get(table: string, key: Uint8Array): Uint8Array | undefined;
  range(table: string, bounds: RangeBounds): Iterable<Row>;
  keys(table: string, bounds: RangeBounds): Iterable<Uint8Array>;
}

interface RecentRow {
  readonly text: string;
  readonly operation: RowOperation;
}

/** Reads an environment as if it already had some further operations. */
export class RecentRows implements RowReader {
  readonly #base: RowReader;
  /** The last operation on each row, ascending by key. */
  readonly #tables = new Map<string, RecentRow[]>();

  constructor(base: RowReader) {
    this.#base = base;
  }

  /** The last operation on each row, ascending within each table. */
  get operations(): readonly RowOperation[] {
    return [...this.#tables.values()].flatMap((rows) => rows.map(({ operation }) => operation));
  }

  add(operations: readonly RowOperation[]): void {
    for (const operation of operations) {
      const rows = this.#rowsOf(operation.table);
      const text = keyText(operation.key);
      const at = firstAtLeast(rows, text, textOf);
      if (at === rows.length || rows[at]?.text === text) rows[at] = { text, operation };
      else rows.splice(at, 0, { text, operation });
    }
  }

  /** Call once the environment has these operations. Later ones on the same rows stay. */
  forget(operations: readonly RowOperation[]): void {
    const saved = new Set(operations);
    for (const [table, rows] of this.#tables)
      this.#tables.set(
        table,
        rows.filter(({ operation }) => !saved.has(operation)),
      );
  }

  /** Whether one of the further operations is on this row. */
  has(table: string, key: Uint8Array): boolean {
    return this.#find(table, key) !== undefined;
  }

  get(table: string, key: Uint8Array): Uint8Array | undefined {
    const operation = this.#find(table, key);
    return operation === undefined ? this.#base.get(table, key) : operation.value;
  }

  range(table: string, bounds: RangeBounds): Iterable<Row> {
    return merged(this.#base.range(table, bounds), this.#within(table, bounds));
  }

  *keys(table: string, bounds: RangeBounds): Iterable<Uint8Array> {
    for (const { key } of merged(withoutValues(this.#base.keys(table, bounds)), this.#within(table, bounds)))
      yield key;
  }

  #find(table: string, key: Uint8Array): RowOperation | undefined {
    const rows = this.#rowsOf(table);
    const text = keyText(key);
    const row = rows[firstAtLeast(rows, text, textOf)];
    return row?.text === text ? row.operation : undefined;
  }

  #within(table: string, { start, end }: RangeBounds): RowOperation[] {
    const rows = this.#rowsOf(table);
    const from = firstAtLeast(rows, keyText(start), textOf);
    return rows.slice(from, firstAtLeast(rows, keyText(end), textOf)).map(({ operation }) => operation);
  }

  #rowsOf(table: string): RecentRow[] {
    if (!this.#tables.has(table)) this.#tables.set(table, []);
    return this.#tables.get(table) as RecentRow[];
  }
}

function textOf({ text }: RecentRow): string {
  return text;
}

function* withoutValues(keys: Iterable<Uint8Array>): Generator<Row> {
  for (const key of keys) yield { key, value: EMPTY_BYTES };
}

/** Both inputs ascend by key. */
function* merged(stored: Iterable<Row>, recent: readonly RowOperation[]): Generator<Row> {
  let at = 0;
  for (const row of stored) {
    let isReplaced = false;
    for (
      let next = recent[at];
      next !== undefined && compareBytes(next.key, row.key) <= 0;
      next = recent[++at]
    ) {
      isReplaced = equalBytes(next.key, row.key);
      if (next.value !== undefined) yield { key: next.key, value: next.value };
    }
    if (!isReplaced) yield row;
  }
  for (const { key, value } of recent.slice(at)) if (value !== undefined) yield { key, value };
}
