import type { FreshAnswer, RangePage } from "../../../client/replies.ts";
import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import { columnsOf, withShortCells } from "../../../system/text/table.ts";
import type { Run } from "../../shared/program/command.ts";
import { jsonLine, namedFormat, print } from "../../shared/program/output.ts";
import type { Json } from "../../shared/program/result.ts";
import { jsonFreshness } from "./data-options.ts";

const NEWLINE = Uint8Array.of(0x0a);

/** Renders range items in each output format. */
export interface ItemView {
  /** The JSON `kind` of the whole list and of a single item. */
  readonly kinds: { readonly all: string; readonly one: string };
  /** Without a header, each row has one cell. */
  readonly header?: readonly string[];
  /** The column to truncate if a line does not fit the terminal. */
  readonly longColumn?: number;
  readonly row: (item: RangeItem) => readonly string[];
  readonly json: (item: RangeItem) => Json;
  readonly value: (item: RangeItem) => Uint8Array;
}

/** Prints items page by page, holding only one page in memory. Returns their count. */
export async function printItems(run: Run, pages: AsyncIterable<RangePage>, view: ItemView): Promise<number> {
  const printer = printerOf(run, view);
  const answers: FreshAnswer[] = [];
  let count = 0;
  let hasMore = false;
  for await (const { items, more, level, stalenessMs } of pages) {
    for (const part of printer.page(items, answers.length === 0)) print(run, part);
    await run.terminal.flushed();
    count += items.length;
    hasMore = more;
    answers.push({ level, stalenessMs });
  }
  print(run, printer.end({ count, more: hasMore }, answers));
  return count;
}

interface Counted {
  readonly count: number;
  /** Whether the limit truncated the result. */
  readonly more: boolean;
}

interface Printer {
  page(items: readonly RangeItem[], isFirst: boolean): Iterable<string | Uint8Array>;
  end(counted: Counted, answers: readonly FreshAnswer[]): string;
}

function printerOf(run: Run, view: ItemView): Printer {
  switch (namedFormat(run) ?? "table") {
    case "table":
      return tablePrinter(view, columnsOf(run.terminal));
    case "json":
      return {
        page: (items, isFirst) => {
          const start = isFirst ? `{"kind":"${view.kinds.all}","v":1,"${view.kinds.all}":[` : "";
          const comma = isFirst || items.length === 0 ? "" : ",";
          return [start, comma, items.map((item) => JSON.stringify(view.json(item))).join(",")];
        },
        end: (counted, answers) =>
          `],${JSON.stringify({ ...counted, ...jsonFreshness(...answers) }).slice(1)}\n`,
      };
    case "jsonl":
      return {
        page: (items) => [items.map((item) => jsonLine(view.kinds.one, view.json(item))).join("")],
        end: () => "",
      };
    case "value":
    case "raw":
      return {
        page: (items) => [Buffer.concat(items.flatMap((item) => [view.value(item), NEWLINE]))],
        end: () => "",
      };
  }
}

/** Columns may grow from page to page, and never shrink. */
function tablePrinter({ header, longColumn: column, row }: ItemView, columns: number): Printer {
  const widths = header?.map((title) => title.length) ?? [];
  const lineOf = (cells: readonly string[]): string =>
    `${cells
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join("  ")
      .trimEnd()}\n`;
  return {
    page: (items, isFirst) => {
      const whole = items.map(row);
      if (header === undefined) return [whole.map(([cell]) => `${cell}\n`).join("")];
      const rows = column === undefined ? whole : withShortCells(header, whole, { column, columns });
      for (const cells of rows)
        for (const [column, cell] of cells.entries())
          widths[column] = Math.max(widths[column] ?? 0, cell.length);
      return [(isFirst ? [header, ...rows] : rows).map(lineOf).join("")];
    },
    end: () => "",
  };
}
