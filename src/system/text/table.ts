import { shortened } from "./shortened.ts";

const GAP = "  ";
/** Values are never truncated below this width; the line wraps instead. */
const CELL_CHARACTERS_MIN = 12;

type Row = readonly string[];

/** The width available to a table. It is unlimited outside a terminal, because scripts rely on the columns. */
export function columnsOf(terminal: { readonly isOutputTty: boolean; outputColumns(): number }): number {
  return terminal.isOutputTty ? terminal.outputColumns() : Number.POSITIVE_INFINITY;
}

/**
 * Aligns the columns two spaces apart, without trailing spaces. Columns that do not fit the width continue in a
 * block below, which repeats the first column.
 */
export function formatTable(
  header: Row,
  rows: readonly Row[],
  columns: number = Number.POSITIVE_INFINITY,
): string {
  const widths = widthsOf([header, ...rows]);
  const line = (cells: Row, block: readonly number[]): string =>
    block
      .map((column) => (cells[column] ?? "").padEnd(widths[column] ?? 0))
      .join(GAP)
      .trimEnd();
  return blocksOf(widths, columns)
    .map((block) => [header, ...rows].map((cells) => `${line(cells, block)}\n`).join(""))
    .join("\n");
}

/** Truncates the cells of one column so that the table fits. */
export function withShortCells(
  header: Row,
  rows: readonly Row[],
  { column, columns }: { readonly column: number; readonly columns: number },
): readonly Row[] {
  if (columns === Number.POSITIVE_INFINITY) return rows;
  const others = widthsOf([header, ...rows]).filter((_, index) => index !== column);
  const taken = others.reduce((sum, width) => sum + width + GAP.length, 0);
  const available = Math.max(CELL_CHARACTERS_MIN, columns - taken);
  return rows.map((cells) =>
    cells.map((cell, index) => (index === column ? shortened(cell, available) : cell)),
  );
}

function widthsOf(rows: readonly Row[]): readonly number[] {
  const widths: number[] = [];
  for (const cells of rows)
    for (const [column, cell] of cells.entries()) widths[column] = Math.max(widths[column] ?? 0, cell.length);
  return widths;
}

/** Groups the columns into blocks that fit the width. */
function blocksOf(
  [first = 0, ...others]: readonly number[],
  columns: number,
): readonly (readonly number[])[] {
  let block = [0];
  const blocks = [block];
  let width = first;
  for (const [index, cell] of others.entries()) {
    if (block.length > 1 && width + GAP.length + cell > columns) {
      block = [0];
      blocks.push(block);
      width = first;
    }
    block.push(index + 1);
    width += GAP.length + cell;
  }
  return blocks;
}

/** One line for each row: the title, padded to a fixed width, then the text. */
export function titledText(rows: readonly (readonly [title: string, text: string])[]): string {
  return rows.map(([title, text]) => `${title.padEnd(13)}${text}\n`).join("");
}
