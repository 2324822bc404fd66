import { assert } from "../../../core/base/assert.ts";
import { compareBytes, EMPTY_BYTES, equalBytes } from "../../../core/base/bytes.ts";
import { firstAtLeast } from "../../../core/base/lists.ts";
import type { RangeBounds, Row } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";

/** An environment's read interface. Do not modify the bytes, and consume ranges before the next callback. */
export interface RowReader {
  get(table: string, key: Uint8Array): Uint8Array | undefined;
  range(table: string, bounds: RangeBounds): Iterable<Row>;
  keys(table: string, bounds: RangeBounds): Iterable<Uint8Array>;
}

/** Reads an environment together with recent operations that are not committed to it yet. */
export class RecentRows implements RowReader {
  readonly #environment: RowReader;
  /** The last operation on each row, sorted by key. */
  #tables = new Map<string, RowOperation[]>();
  /** The older operations being committed to the environment. They are final; `#tables` overrides them. */
  #sealed: RecentRows | undefined;

  constructor(environment: RowReader) {
    this.#environment = environment;
  }

  add(operations: readonly RowOperation[]): void {
    for (const operation of operations) {
      const rows = this.#rowsOf(operation.table);
      const last = rows.at(-1);
      // Nearly every operation appends an entry, or replaces the summary of the only group.
      const order = last === undefined ? 1 : compareBytes(operation.key, last.key);
      if (order > 0) rows.push(operation);
      else if (order === 0) rows[rows.length - 1] = operation;
      else {
        const at = indexFor(rows, operation.key);
        rows.splice(at, isOn(rows[at], operation.key) ? 1 : 0, operation);
      }
    }
  }

  /** Returns the last operation on each row, ascending within each table. Reads show them until `forgetSealed`. */
  seal(): RowOperation[] {
    assert(this.#sealed === undefined, "one checkpoint at a time");
    const tables = this.#tables;
    this.#sealed = new RecentRows(this.#environment);
    this.#sealed.#tables = tables;
    this.#tables = new Map();
    return ([] as RowOperation[]).concat(...tables.values());
  }

  /** Call once the operations returned by `seal` are committed. */
  forgetSealed(): void {
    this.#sealed = undefined;
  }

  /** Whether one of the recent operations changes this row. */
  has(table: string, key: Uint8Array): boolean {
    return this.#find(table, key) !== undefined || this.#sealed?.has(table, key) === true;
  }

  get(table: string, key: Uint8Array): Uint8Array | undefined {
    const operation = this.#find(table, key);
    return operation === undefined ? this.#older().get(table, key) : operation.value;
  }

  range(table: string, bounds: RangeBounds): Iterable<Row> {
    const older = this.#older().range(table, bounds);
    const recent = this.#within(table, bounds);
    return recent.length === 0 ? older : merged(older, recent);
  }

  keys(table: string, bounds: RangeBounds): Iterable<Uint8Array> {
    const older = this.#older().keys(table, bounds);
    const recent = this.#within(table, bounds);
    return recent.length === 0 ? older : keysOf(merged(withoutValues(older), recent));
  }

  #older(): RowReader {
    return this.#sealed ?? this.#environment;
  }

  #find(table: string, key: Uint8Array): RowOperation | undefined {
    const rows = this.#rowsOf(table);
    const operation = rows[indexFor(rows, key)];
    return isOn(operation, key) ? operation : undefined;
  }

  #within(table: string, { start, end }: RangeBounds): RowOperation[] {
    const rows = this.#rowsOf(table);
    return rows.slice(indexFor(rows, start), indexFor(rows, end));
  }

  #rowsOf(table: string): RowOperation[] {
    let rows = this.#tables.get(table);
    if (rows === undefined) {
      rows = [];
      this.#tables.set(table, rows);
    }
    return rows;
  }
}

/** The index of the operation on `key`, or its insertion point. */
function indexFor(rows: readonly RowOperation[], key: Uint8Array): number {
  return firstAtLeast(rows, 0, (row): number => compareBytes(row.key, key));
}

function isOn(operation: RowOperation | undefined, key: Uint8Array): boolean {
  return operation !== undefined && equalBytes(operation.key, key);
}

function* keysOf(rows: Iterable<Row>): Generator<Uint8Array> {
  for (const { key } of rows) yield key;
}

function* withoutValues(keys: Iterable<Uint8Array>): Generator<Row> {
  for (const key of keys) yield { key, value: EMPTY_BYTES };
}

/** Both inputs are sorted by key. */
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
