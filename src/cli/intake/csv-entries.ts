import type { Entry } from "../data/entry.ts";
import { entryOfFields } from "../data/entry-lines.ts";
import { usageError } from "../program/program-error.ts";

const DELIMITERS = [",", ";", "\t", "|"];
/** Enough to tell how the fields are parted. */
const SAMPLE_ROWS = 20;
const COLUMNS: ReadonlyMap<string, string> = new Map([
  ["key", "key"],
  ["name", "key"],
  ["key_b64", "key_b64"],
  ["value", "value"],
  ["val", "value"],
  ["value_b64", "value_b64"],
  ["ttl_ms", "ttl_ms"],
]);

type Row = readonly string[];

/** Excel puts this above a table, for itself. */
const SEPARATOR_LINE = /^sep=(.)\n/i;
const BLANKS_BEFORE_QUOTE = /([,;\t|]) +(?=")/g;
const SUM = /^(?:Grand total|Subtotal|Total|Sum)s?:?$/;

interface NumberedRow {
  readonly cells: Row;
  /** How many cells are written, the empty ones at the end included. */
  readonly width: number;
  readonly line: number;
}

interface Table {
  readonly entries: readonly Entry[];
  /** Whether a line names the columns. */
  readonly isNamed: boolean;
}

/** The entries of a table with a column of keys and one of values, with a line of their names or without. */
export async function entriesOfCsv(saved: string): Promise<Table> {
  const named = SEPARATOR_LINE.exec(saved);
  const text = named === null ? saved : saved.slice(named[0].length);
  const firstLine = named === null ? 1 : 2;
  // Loaded only for a table.
  const { default: Papa } = await import("papaparse");
  const sample = text.replaceAll(BLANKS_BEFORE_QUOTE, "$1");
  const delimiter =
    named?.[1] ??
    delimiterOf((candidate) => Papa.parse(sample, { delimiter: candidate, preview: SAMPLE_ROWS }).data);
  const { data, errors } = Papa.parse(withoutPadding(text, delimiter, firstLine), { delimiter });
  const rows = numbered(data, firstLine);
  const [broken] = errors;
  if (broken !== undefined) {
    const line = firstLine + linesOf(data.slice(0, broken.row ?? 0));
    throw usageError(`line ${line} is no CSV: ${broken.message}; is a quote missing, or the file cut off?`);
  }
  refuseSum(rows, text);
  const header = headerOf(rows);
  if (header === undefined) {
    refuseTitle(rows);
    const entries = rows.map(({ cells, line }) => entryOfFields(pairOf(cells, line), `line ${line}`));
    return { entries, isNamed: false };
  }
  const columns = header.cells.map(columnName);
  const entries = rows
    .slice(rows.indexOf(header) + 1)
    .map((row) => entryOfFields(fieldsOf(columns, row), `line ${row.line}`));
  return { entries, isNamed: true };
}

/** Throws for a first line without a value, above others which have one. */
function refuseTitle([first, ...others]: readonly NumberedRow[]): void {
  const isEmpty = ({ cells }: NumberedRow): boolean => (cells[1] ?? "") === "";
  if (first === undefined || !isEmpty(first) || others.every(isEmpty)) return;
  throw usageError(
    `line ${first.line}: '${first.cells[0]}' has no value, and may be a title: take it away, or name the columns key and value above it`,
  );
}

/** The row with the names of the columns, if there is one. Throws for one that names only keys, or only values. */
function headerOf(rows: readonly NumberedRow[]): NumberedRow | undefined {
  const header = rows.find(({ cells }) => isHeader(cells));
  const above = header === undefined ? rows : rows.slice(0, rows.indexOf(header));
  // A spreadsheet may have a title above the names.
  const first = above.find(({ cells }) => cells.filter((cell) => cell !== "").length > 1);
  if (header !== undefined && first !== undefined)
    throw usageError(
      `line ${first.line} stands above the names of the columns, which are in line ${header.line}: take it away`,
    );
  const names = first?.cells.map(columnName) ?? [];
  for (const [name, missing] of [
    ["key", "value"],
    ["value", "key"],
  ] as const)
    if (names.includes(name))
      throw usageError(
        `line ${first?.line} names a column '${name}' and none '${missing}': name the columns key and value`,
      );
  return header;
}

/** Throws for the last line of a spreadsheet that adds the others up. */
function refuseSum(rows: readonly NumberedRow[], text: string): void {
  const last = rows.at(-1);
  const [key = ""] = last?.cells ?? [];
  if (last === undefined || !SUM.test(key) || text.includes(`"${key}"`)) return;
  throw usageError(
    `line ${last.line}: '${key}' may be a sum below the table: take the line away, or put the key in quotes`,
  );
}

/** The one by which every row has a key and a value. */
function delimiterOf(sample: (delimiter: string) => readonly Row[]): string {
  const fitting = DELIMITERS.filter((delimiter) => {
    const rows = sample(delimiter).map(withoutEmptyEnd);
    return rows.some(isHeader) || rows.every((cells) => cells.length === 0 || cells.length === 2);
  });
  const [delimiter, other] = fitting;
  if (delimiter === undefined)
    throw usageError(
      "this table has no column of keys and one of values: name its columns key and value in the first line",
    );
  if (other !== undefined)
    throw usageError(
      `the fields may be parted by '${delimiter}' or by '${other}': put key${delimiter}value or key${other}value into the first line`,
    );
  return delimiter;
}

/** The rows that hold anything, and where they begin. */
function numbered(rows: readonly Row[], firstLine: number): readonly NumberedRow[] {
  let line = firstLine;
  return rows.flatMap((row) => {
    const at = line;
    line += linesOf([row]);
    const cells = withoutEmptyEnd(row);
    return cells.length === 0 ? [] : [{ cells, width: row.length, line: at }];
  });
}

/**
 * The text without the blanks that some write behind every separator, or to align the columns. Where only some fields have blanks
 * around them, they may belong to the values: throws a usage error with the line.
 */
function withoutPadding(text: string, delimiter: string, firstLine: number): string {
  const mark = `\\u${delimiter.charCodeAt(0).toString(16).padStart(4, "0")}`;
  const field = new RegExp(`(?<=^|${mark})( *)("(?:[^"]|"")*"|[^${mark}\\n]*?)( *)(${mark}|$)`, "gm");
  if (!new RegExp(`(?:^|${mark}) | (?:${mark}|$)`, "m").test(text)) return text;
  let isPadded = true;
  let doubtful: RegExpExecArray | undefined;
  for (const match of text.matchAll(field)) {
    const [, before = "", content = "", after = ""] = match;
    if (content.startsWith('"') || COLUMNS.has(columnName(content))) continue;
    const isFirst = match.index === 0 || text[match.index - 1] === "\n";
    if (!isFirst && before === "" && content !== "") isPadded = false;
    // A line of blanks is empty.
    if (before + after !== "" && !(isFirst && content === "" && match[4] === "")) doubtful ??= match;
    if (!isPadded && doubtful !== undefined) throw blanksError(doubtful, firstLine);
  }
  return text.replaceAll(field, "$2$4");
}

function blanksError({ index, input, 2: content }: RegExpExecArray, firstLine: number): Error {
  const line = firstLine + input.slice(0, index).split("\n").length - 1;
  return usageError(
    `line ${line}: the blanks around '${content}' may belong to it or not: take them away, or put it in quotes together with them`,
  );
}

function linesOf(rows: readonly Row[]): number {
  return rows.reduce((sum, row) => sum + row.join("").split("\n").length, 0);
}

/** Spreadsheets write the columns of the widest row for all of them. */
function withoutEmptyEnd(row: Row): Row {
  return row.slice(
    0,
    row.findLastIndex((cell, index) => cell.trim() !== "" || (index === 1 && row[0] !== "")) + 1,
  );
}

function isHeader(cells: Row): boolean {
  const names = cells.map((cell) => COLUMNS.get(columnName(cell)));
  return names.some((name) => name?.startsWith("key")) && names.some((name) => name?.startsWith("value"));
}

/** `TTL ms` is the column `ttl_ms`. */
function columnName(cell: string): string {
  return cell
    .trim()
    .toLowerCase()
    .replaceAll(/[\s-]+/g, "_");
}

function pairOf(cells: Row, line: number): Readonly<Record<string, unknown>> {
  const [key, value, ...others] = cells;
  if (value === undefined || others.length > 0)
    throw usageError(`line ${line} has ${cells.length} fields: a key and a value are needed`);
  return { key, value };
}

function fieldsOf(
  columns: readonly string[],
  { cells, width, line }: NumberedRow,
): Readonly<Record<string, unknown>> {
  if (width <= columns.findIndex((name) => COLUMNS.get(name)?.startsWith("value")))
    throw usageError(
      `line ${line} has ${width === 1 ? "1 field" : `${width} fields`}: a key and a value are needed`,
    );
  const fields: Record<string, unknown> = { value: "" };
  for (const [index, cell] of cells.entries()) {
    const column = COLUMNS.get(columns[index] ?? "");
    if (column === "ttl_ms") {
      if (cell !== "") fields[column] = Number(cell);
    } else if (column !== undefined) fields[column] = cell;
    else if (cell !== "")
      throw usageError(
        `line ${line}: the column '${columns[index] ?? index + 1}' is not known; there are key, value and ttl_ms: take it away`,
      );
  }
  if ("value_b64" in fields) delete fields["value"];
  return fields;
}
