import { compareBytes } from "../../../core/base/bytes.ts";
import { append } from "../../../core/base/lists.ts";
import { type Environment, PAGE_BYTES } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";

/** These tables are queues: rows are added at the end and removed at the beginning, so neighbours share their pages. */
export const QUEUES: ReadonlySet<string> = new Set(["events", "executed"]);

/** The part of a flush that one commit writes, with an upper estimate of the pages that it dirties. */
export interface Piece {
  readonly operations: readonly RowOperation[];
  readonly pages: number;
  /** The part of the flush that this piece and the earlier ones have. */
  readonly part: number;
  readonly isLast: boolean;
}

/** The operations on one table that are not in a piece yet. */
class TableRemainder {
  readonly #operations: RowOperation[];
  /** The pages that an operation dirties besides those for its bytes. */
  readonly #share: number;
  #isSorted: boolean;
  pages = 0;

  constructor(operations: RowOperation[], table: { readonly leafPages: number } | "queue") {
    this.#operations = operations;
    this.#share = table === "queue" ? 0 : Math.min(1, Math.max(1, table.leafPages) / operations.length);
    this.#isSorted = table === "queue";
    for (const operation of operations) this.pages += this.#pagesOf(operation);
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
    let [count, pages] = [0, 0];
    for (const operation of this.#operations) {
      if (pages >= pagesMax) break;
      pages += this.#pagesOf(operation);
      count++;
    }
    this.pages -= pages;
    return { operations: this.#operations.splice(0, count), pages };
  }

  #pagesOf({ key, value }: RowOperation): number {
    return Math.max(this.#share, (key.length + (value?.length ?? 0)) / PAGE_BYTES);
  }
}

/** Cuts the operations of a flush into pieces. Written in their order, they give the same state as one commit. */
export class FlushPieces {
  /** Queues come first: the last piece needs no undo rows, and theirs are small. */
  readonly #tables: TableRemainder[] = [];
  /** The mark, and the removals from queues, which dirty few pages but would need large undo rows. */
  readonly #last: RowOperation[] = [];
  #takenPages = 0;

  constructor(operations: Iterable<RowOperation>, environment: Pick<Environment, "tableBytes">) {
    const byTable = new Map<string, RowOperation[]>();
    for (const operation of operations) {
      const { table, value } = operation;
      if (table === "meta" || (value === undefined && QUEUES.has(table))) this.#last.push(operation);
      else append(byTable, table, operation);
    }
    for (const [table, rows] of byTable) {
      if (QUEUES.has(table)) this.#tables.unshift(new TableRemainder(rows, "queue"));
      else
        this.#tables.push(
          new TableRemainder(rows, { leafPages: environment.tableBytes(table).leaves / PAGE_BYTES }),
        );
    }
  }

  /** Call until a piece is the last. */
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
    const piece = first.take(pagesMax);
    this.#takenPages += piece.pages;
    return { ...piece, part: this.#takenPages / allPages, isLast: false };
  }
}
