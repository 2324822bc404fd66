import { hinted, usageError } from "../../core/base/program-error.ts";
import type { ImportEntry } from "./entry.ts";
import { entryOfFields } from "./entry-lines.ts";
import type { RecordSource } from "./foreign-fields.ts";

const DELIMITERS = [",", ";", "\t", "|"];
/** Enough rows to detect the delimiter. */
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

/** Excel's delimiter hint, on a line above the table. */
const SEPARATOR_LINE = /^sep=(.)\n/i;
const BLANKS_BEFORE_QUOTE = /([,;\t|]) +(?=")/g;
/** Spaces, including those that come with text copied from a web page. */
const BLANKS = " \\u00a0\\u202f\\u200b\\ufeff";
const PADDING = `[${BLANKS}]`;
const LABEL = /^[\p{L}#_][^/.:=]*$/u;
const SUM = /^(?:Grand total|Subtotal|Total|Sum)s?:?$/;

interface NumberedRow {
  readonly cells: Row;
  /** The number of cells, including empty ones at the end. */
  readonly width: number;
  readonly line: number;
}

/** Reads a table with a key column and a value column. The header is optional. */
export async function entriesOfCsv(
  saved: string,
  { isDetected, warn }: RecordSource,
): Promise<readonly ImportEntry[]> {
  const named = SEPARATOR_LINE.exec(saved);
  const text = named === null ? saved : saved.slice(named[0].length);
  const firstLine = named === null ? 1 : 2;
  // Loaded lazily, for CSV input only.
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
    throw usageError(
      `line ${line} is not valid CSV: ${broken.message}; check for a missing quote or a truncated file`,
    );
  }
  refuseSum(rows, text);
  const header = headerOf(rows);
  if (header === undefined) {
    refuseTitle(rows);
    const entries = rows.map(({ cells, line }) => entryOfFields(pairOf(cells, line), `line ${line}`));
    if (isDetected) refuseOtherHeader(rows);
    return entries;
  }
  const columns = header.cells.map(columnName);
  const body = rows.slice(rows.indexOf(header) + 1);
  refuseRepeats(header, body);
  for (const { line } of rows.slice(0, rows.indexOf(header)))
    warn(`line ${line} is above the header, and is skipped as a title`);
  return body.map((row) => entryOfFields(fieldsOf(columns, row), `line ${row.line}`));
}

/** Rejects duplicate columns and repeated headers, as found in concatenated files. */
function refuseRepeats({ cells, line }: NumberedRow, body: readonly NumberedRow[]): void {
  for (const field of ["key", "value", "ttl_ms"]) {
    const [one, other] = cells.filter((cell) => COLUMNS.get(columnName(cell))?.startsWith(field));
    if (other !== undefined)
      throw usageError(`line ${line}: both '${one}' and '${other}' may be the ${field} column: remove one`);
  }
  const again = body.find((row) => cells.every((cell, index) => cell === row.cells[index]));
  if (again !== undefined) throw usageError(`line ${again.line} repeats the header: remove it`);
}

/** Refuses a first row that has no value while others do: it may be a title. */
function refuseTitle([first, ...others]: readonly NumberedRow[]): void {
  const isEmpty = ({ cells }: NumberedRow): boolean => (cells[1] ?? "") === "";
  if (first === undefined || !isEmpty(first) || others.every(isEmpty)) return;
  throw usageError(
    `line ${first.line}: '${first.cells[0]}' has no value, and may be a title: remove it, or add the header key,value above it`,
  );
}

/** Refuses a first row that may name the columns: two labels, or a capitalized word in place of the key. */
function refuseOtherHeader([first]: readonly NumberedRow[]): void {
  if (first === undefined) return;
  const { cells, line } = first;
  if (cells.every((cell) => LABEL.test(cell)) || /^\p{Lu}\p{Ll}[^/]*$/u.test(cells[0] ?? ""))
    throw hinted(
      "header",
      usageError(`line ${line}: '${cells.join()}' may be a header: if so, change it to key,value`),
    );
}

/** Finds the header row, if any. Refuses a header that lacks the key or the value column. */
function headerOf(rows: readonly NumberedRow[]): NumberedRow | undefined {
  const header = rows.find(({ cells }) => isHeader(cells));
  const above = header === undefined ? rows : rows.slice(0, rows.indexOf(header));
  // A spreadsheet may have a title above the header.
  const first = above.find(({ cells }) => cells.filter((cell) => cell !== "").length > 1);
  if (header !== undefined && first !== undefined)
    throw usageError(`line ${first.line} is above the header in line ${header.line}: remove it`);
  const names = first?.cells.map(columnName) ?? [];
  for (const [name, missing] of [
    ["key", "value"],
    ["value", "key"],
  ] as const)
    if (names.includes(name))
      throw usageError(
        `line ${first?.line} names a column '${name}' but no column '${missing}': name the columns key and value`,
      );
  return header;
}

/** Refuses a last row that looks like a spreadsheet's total. */
function refuseSum(rows: readonly NumberedRow[], text: string): void {
  const last = rows.at(-1);
  const [key = ""] = last?.cells ?? [];
  if (last === undefined || !SUM.test(key) || text.includes(`"${key}"`)) return;
  throw usageError(
    `line ${last.line}: '${key}' may be a totals row: remove the line, or put the key in quotes`,
  );
}

/** Finds the delimiter that yields a header, or exactly two cells in every row. */
function delimiterOf(sample: (delimiter: string) => readonly Row[]): string {
  const fitting = DELIMITERS.filter((delimiter) => {
    const rows = sample(delimiter).map(withoutEmptyEnd);
    return rows.some(isHeader) || rows.every((cells) => cells.length === 0 || cells.length === 2);
  });
  const [delimiter, other] = fitting;
  if (delimiter === undefined)
    throw usageError(
      "cannot find the key and value columns of this table: name its columns key and value in the first line",
    );
  if (other !== undefined)
    throw usageError(
      `the fields may be separated by '${delimiter}' or by '${other}': put key${delimiter}value or key${other}value into the first line`,
    );
  return delimiter;
}

/** The non-empty rows, with their line numbers. */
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
 * Removes padding: spaces after every delimiter, or spaces that align columns. If only some fields have
 * spaces around them, these may be data, so this throws a usage error.
 */
function withoutPadding(text: string, delimiter: string, firstLine: number): string {
  const mark = `\\u${delimiter.charCodeAt(0).toString(16).padStart(4, "0")}`;
  // A bare field is matched greedily up to its last visible character. A lazy match would take quadratic time.
  const field = new RegExp(
    `(?<=^|${mark})(${PADDING}*)("[^"]*(?:""[^"]*)*"|(?:[^${mark}\\n]*[^${mark}\\n${BLANKS}])?)(${PADDING}*)(${mark}|$)`,
    "gm",
  );
  if (!new RegExp(`(?:^|${mark})${PADDING}|${PADDING}(?:${mark}|$)`, "m").test(text)) return text;
  let isPadded = true;
  let doubtful: RegExpExecArray | undefined;
  for (const match of text.matchAll(field)) {
    const [, before = "", content = "", after = ""] = match;
    if (content.startsWith('"') || COLUMNS.has(columnName(content))) continue;
    const isFirst = match.index === 0 || text[match.index - 1] === "\n";
    if (!isFirst && before === "" && content !== "") isPadded = false;
    // A line of spaces counts as empty.
    if (before + after !== "" && !(isFirst && content === "" && match[4] === "")) doubtful ??= match;
    if (!isPadded && doubtful !== undefined) throw blanksError(doubtful, firstLine);
  }
  return text.replaceAll(field, "$2$4");
}

function blanksError({ index, input, 2: content }: RegExpExecArray, firstLine: number): Error {
  const line = firstLine + input.slice(0, index).split("\n").length - 1;
  return usageError(
    `line ${line}: the spaces around '${content}' may be padding or data: remove them, or quote the field to keep them`,
  );
}

function linesOf(rows: readonly Row[]): number {
  return rows.reduce((sum, row) => sum + row.join("").split("\n").length, 0);
}

/** Spreadsheets pad every row to the width of the widest. */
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
    throw usageError(`line ${line} has ${cells.length} fields: expected a key and a value`);
  return { key, value };
}

function fieldsOf(
  columns: readonly string[],
  { cells, width, line }: NumberedRow,
): Readonly<Record<string, unknown>> {
  if (width <= columns.findIndex((name) => COLUMNS.get(name)?.startsWith("value")))
    throw usageError(
      `line ${line} has ${width === 1 ? "1 field" : `${width} fields`}: expected a key and a value`,
    );
  const fields: Record<string, unknown> = { value: "" };
  for (const [index, cell] of cells.entries()) {
    const column = COLUMNS.get(columns[index] ?? "");
    if (column === "ttl_ms") {
      // `60.000` is sixty thousand in many countries, so a number may consist only of digits.
      if (cell !== "") fields[column] = /^\d+(?:\.00?)?$/.test(cell) ? Number(cell) : cell;
    } else if (column !== undefined) fields[column] = cell;
    else if (cell !== "")
      throw usageError(
        `line ${line}: the column '${columns[index] ?? index + 1}' is not one of key, value and ttl_ms: remove it`,
      );
  }
  if ("value_b64" in fields) delete fields["value"];
  return fields;
}
