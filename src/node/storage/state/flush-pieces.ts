import { present } from "../../../core/base/assert.ts";
import { compareBytes } from "../../../core/base/bytes.ts";
import { append, firstAtLeast } from "../../../core/base/lists.ts";
import { type Environment, PAGE_BYTES } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";

/** These tables are queues: rows are added at the end and removed at the beginning, so neighbors share their pages. */
export const QUEUES: ReadonlySet<string> = new Set(["events", "executed"]);

/** The part of a flush that one commit writes, with an upper estimate of the pages that it dirties. */
export interface Piece {
  readonly operations: readonly RowOperation[];
  readonly pages: number;
  /** The fraction of the flush that this piece and the earlier ones cover. */
  readonly part: number;
  readonly isLast: boolean;
}

type Tables = Pick<Environment, "tableBytes" | "rows" | "range">;

/** A table's operations that are not yet assigned to a piece. */
class TableRemainder {
  readonly #table: string;
  readonly #operations: RowOperation[];
  readonly #tables: Tables;
  readonly #leafPages: number;
  /** The page overhead per operation, beyond its data, if operations are scattered. */
  readonly #share: number;
  #isSorted: boolean;
  /** The number of pages that the operations dirty if they are scattered. */
  pages = 0;

  constructor(table: string, operations: RowOperation[], tables: Tables) {
    this.#table = table;
    this.#operations = operations;
    this.#tables = tables;
    this.#isSorted = QUEUES.has(table);
    this.#leafPages = this.#isSorted ? 0 : Math.max(1, tables.tableBytes(table).leaves / PAGE_BYTES);
    this.#share = Math.min(1, this.#leafPages / operations.length);
    for (const operation of operations) this.pages += pagesOf(operation, this.#share);
  }

  get operations(): readonly RowOperation[] {
    return this.#operations;
  }

  /** Takes at least one operation. */
  take(pagesMax: number): Pick<Piece, "operations" | "pages"> {
    // Rows of one page must share a piece, or each piece would write that page. Operations on one row keep their order.
    if (!this.#isSorted && this.pages > pagesMax) {
      this.#operations.sort((left, right) => compareBytes(left.key, right.key));
      this.#isSorted = true;
    }
    const shares = this.#shares();
    let [count, pages] = [0, 0];
    for (const operation of this.#operations) {
      // Because of rounding, three thirds may sum to slightly less than a page.
      if (Math.fround(pages) >= Math.fround(pagesMax)) break;
      pages += pagesOf(operation, shares.next().value);
      this.pages -= pagesOf(operation, this.#share);
      count++;
    }
    return { operations: this.#operations.splice(0, count), pages };
  }

  /**
   * Each operation's page share, in order. Imports and range deletes write adjacent rows, so many operations share a
   * page. Detecting that costs a lookup, so it stops at the first operation that has its own page.
   */
  *#shares(): Generator<number, never> {
    for (let at = 0; this.#isSorted && this.#share > 0;) {
      const neighbours = this.#pageEnd(at) - at;
      if (neighbours <= 1) break;
      for (const end = at + neighbours; at < end; at++) yield Math.min(this.#share, 1 / neighbours);
    }
    for (;;) yield this.#share;
  }

  /** The first operation that lies more than a page of rows beyond the one at `first`. */
  #pageEnd(first: number): number {
    const operations = this.#operations;
    const start = present(operations[first], "only an operation has a share").key;
    const pageRows = Math.ceil(this.#tables.rows(this.#table) / this.#leafPages);
    const [beyond] = this.#tables.range(this.#table, { start }, undefined, pageRows);
    return beyond === undefined
      ? operations.length
      : firstAtLeast(operations, 0, ({ key }) => compareBytes(key, beyond.key));
  }
}

function pagesOf({ key, value }: RowOperation, share: number): number {
  return Math.max(share, (key.length + (value?.length ?? 0)) / PAGE_BYTES);
}

/** Splits a flush into pieces. Writing them in order is equivalent to a single commit. */
export class FlushPieces {
  /** Queues come first: the last piece needs no undo rows, and theirs are small. */
  readonly #tables: TableRemainder[] = [];
  /** The mark, and the removals from queues, which dirty few pages but would need large undo rows. */
  readonly #last: RowOperation[] = [];
  #takenPages = 0;

  constructor(operations: Iterable<RowOperation>, tables: Tables) {
    const byTable = new Map<string, RowOperation[]>();
    for (const operation of operations) {
      const { table, value } = operation;
      if (table === "meta" || (value === undefined && QUEUES.has(table))) this.#last.push(operation);
      else append(byTable, table, operation);
    }
    for (const [table, rows] of byTable) {
      const remainder = new TableRemainder(table, rows, tables);
      if (QUEUES.has(table)) this.#tables.unshift(remainder);
      else this.#tables.push(remainder);
    }
  }

  /** Call repeatedly until the last piece is returned. */
  take(pagesMax: number): Piece {
    const tables = this.#tables.filter(({ operations }) => operations.length > 0);
    const pages = tables.reduce((sum, table) => sum + table.pages, 0);
    const [first] = tables;
    if (first === undefined || pages <= pagesMax)
      return {
        operations: tables.flatMap(({ operations }) => operations).concat(this.#last),
        pages,
        part: 1,
        isLast: true,
      };
    // Adds one for the page of the mark, which the last piece writes.
    const allPages = this.#takenPages + pages + 1;
    const before = first.pages;
    const piece = first.take(pagesMax);
    this.#takenPages += before - first.pages;
    return { ...piece, part: this.#takenPages / allPages, isLast: false };
  }
}
