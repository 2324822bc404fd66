import Papa from "papaparse";
import { hinted, usageError } from "../../core/base/program-error.ts";
import type { FoundEntry, Warn } from "./entry.ts";
import { entryOfFields, refuseInvisible } from "./records.ts";

const DELIMITERS = [",", ";", "\t", "|"];
/** The header must be among this many rows. */
const HEAD_ROWS = 20;
/** Excel's declaration of the delimiter, on the first line. */
const SEPARATOR_LINE = /^sep=(.)(?=[\r\n])/i;
const LINE_END = /\r\n?|\n/;
/** Stands for an unquoted field of only spaces while the table is parsed. The input has no NUL. */
const SPACES = "\0";
/** `60.000` is sixty thousand in many countries. R's `1e+05` is exact, but Excel's `1.23E+08` is rounded. */
const TTL = /^(?:\d+(?:\.00?)?|\d(?:\.\d+)?e\+\d+)$/;
/** For each field, the names of its column, in order of preference. PowerShell writes both `Key` and `Name`. */
const COLUMN_NAMES = [["key", "key_b64", "name"], ["value", "value_b64", "val"], ["ttl_ms"]] as const;
const FIELD_OF: Readonly<Record<string, string>> = { name: "key", val: "value" };
/** To ignore such a column would make its keys permanent. */
const LIFETIME_COLUMN = /(?:^|_)(?:ttl|expir|lease)/;
const TOTAL = /^(?:Grand total|Subtotal|Total|Sum)s?:?$/;

interface Row {
  readonly cells: readonly string[];
  /** The indexes of the cells that are empty because their spaces were dropped. */
  readonly emptied: readonly number[];
  readonly line: number;
  readonly where: string;
}

/** Reads a table with a key column and a value column. Without a header, these are its only columns. */
export function entriesOfCsv(
  saved: string,
  hasHeader: boolean,
  isTsv: boolean,
  warn: Warn,
): readonly FoundEntry[] {
  const declared = SEPARATOR_LINE.exec(saved);
  const text = saved.slice(declared?.[0].length);
  const candidates = declared?.slice(1) ?? (isTsv && !hasHeader ? ["\t"] : DELIMITERS);
  const delimiter = delimiterOf(text, candidates, hasHeader);
  const rows = rowsOf(text, delimiter);
  const start = hasHeader ? rows.findIndex(({ cells }) => isHeader(cells)) : -1;
  const header = rows[start] ?? { cells: ["key", "value"], emptied: [], line: 0, where: "" };
  for (const { cells, where } of rows.slice(0, Math.max(0, start))) {
    if (cells.filter(Boolean).length > 1)
      throw usageError(`${where} is above the header in ${header.where}, and may be data: remove it`);
    warn(`${where} is above the header, and is skipped as a title`);
  }
  const columns = columnsOf(header, warn);
  const body = rows.slice(start + 1);
  const last = body.at(-1);
  const total = last?.cells.find(Boolean) ?? "";
  if (TOTAL.test(total) && !text.includes(`"${total}"`))
    throw usageError(`${last?.where}: '${total}' may be a totals row: remove the line, or put it in quotes`);
  const headerText = text.split(LINE_END, header.line).at(-1) ?? "";
  const isPadded = headerText.split(delimiter).some((name) => /^ | $/.test(name));
  return body.map((row) => {
    if (row.emptied.some((index) => columns.get(index) === "value")) {
      if (!isPadded)
        throw usageError(`${row.where} has a value of only spaces: put it in quotes, or remove them`);
      warn(`${row.where} has a value of only spaces, which is stored as empty`);
    }
    return entryOfRow(row, header, columns);
  });
}

/** The delimiter with which the table has a header, or without one, two columns. */
function delimiterOf(text: string, candidates: readonly string[], hasHeader: boolean): string {
  const [delimiter, other] = candidates.filter((candidate) => {
    const rows = Papa.parse(withoutPadding(text, candidate), {
      delimiter: candidate,
      newline: "\n",
      preview: HEAD_ROWS,
    }).data;
    return hasHeader
      ? rows.some(isHeader)
      : rows.find((cells) => cells.some((cell) => cell !== "" && cell !== SPACES))?.length === 2;
  });
  if (delimiter === undefined && hasHeader)
    throw hinted(
      "header",
      usageError("the table has no header with the columns key and value: add it, or rename the columns"),
    );
  if (delimiter === undefined || other !== undefined)
    throw usageError(
      "the first row is not clearly one key and one value: add a header with the columns key and value",
    );
  return delimiter;
}

/** The rows that are not empty. */
function rowsOf(text: string, delimiter: string): readonly Row[] {
  const { data, errors } = Papa.parse(withoutPadding(text, delimiter), { delimiter, newline: "\n" });
  const [broken] = errors;
  let next = 1;
  return data.flatMap((fields, index) => {
    const line = next;
    const where = `line ${line}`;
    if (broken !== undefined && index === (broken.row ?? 0))
      throw usageError(
        `${where} is not valid CSV: ${broken.message}; check for a missing quote or a truncated file`,
      );
    next += fields.join().split(LINE_END).length;
    const cells = fields.map((field) => (field === SPACES ? "" : field));
    const emptied = [...fields.keys()].filter((at) => fields[at] === SPACES);
    return cells.some((cell) => cell.trim() !== "") ? [{ cells, emptied, line, where }] : [];
  });
}

/**
 * Removes the spaces around fields, and ends every row with `\n`. The parser would keep the spaces, would not see a quote
 * behind them, and knows one line ending per file.
 */
function withoutPadding(text: string, delimiter: string): string {
  const ends = `\\r\\n\\u${delimiter.charCodeAt(0).toString(16).padStart(4, "0")}`;
  const quoted = `("[^"]*(?:""[^"]*)*")[^\\S${ends}]*`;
  // A bare field is matched greedily up to its last visible character. A lazy match would take quadratic time.
  const bare = `([^${ends}]*[^${ends} ])? *`;
  return text.replaceAll(
    new RegExp(`( +)?(?:${quoted}|${bare})(\\r\\n|[${ends}]|$)`, "gy"),
    (...[, spaces, inQuotes, word, end]: (string | undefined)[]) =>
      `${inQuotes ?? word ?? (spaces ? SPACES : "")}${end?.startsWith("\r") ? "\n" : end}`,
  );
}

function isHeader(cells: readonly string[]): boolean {
  const names = cells.map(columnName);
  return COLUMN_NAMES.slice(0, 2).every((known) => known.some((name) => names.includes(name)));
}

/** `TTL ms` is the column `ttl_ms`. */
function columnName(cell: string): string {
  return cell
    .trim()
    .toLowerCase()
    .replaceAll(/[\s-]+/g, "_");
}

/** The field of each column that is imported, by its index. */
function columnsOf({ cells, where }: Row, warn: Warn): ReadonlyMap<number, string> {
  const names = cells.map(columnName);
  const used = COLUMN_NAMES.flatMap((known): string[] =>
    known.filter((name) => names.includes(name)).slice(0, 1),
  );
  const columns = new Map<number, string>();
  for (const [index, name] of names.entries()) {
    if (used.includes(name) && names.indexOf(name) === index) columns.set(index, FIELD_OF[name] ?? name);
    else if (/^(?:key|value)(?:_b64)?$/.test(name) || used.includes(name))
      throw usageError(`${where}: '${cells[index]}' is a second column for the same field: remove one`);
    else if (LIFETIME_COLUMN.test(name))
      throw usageError(
        `${where}: the column '${cells[index]}' may be a lifetime: convert it to ttl_ms, or remove it`,
      );
    else if (name !== "") warn(`${where}: the column '${cells[index]}' is not imported`);
  }
  return columns;
}

function entryOfRow({ cells, where }: Row, header: Row, columns: ReadonlyMap<number, string>): FoundEntry {
  if (header.where !== "" && header.cells.every((name, index) => name.trim() === cells[index]?.trim()))
    throw usageError(`${where} repeats the header: remove it`);
  // Empty cells may pad a row. But with a third column, they may show that an unquoted delimiter has shifted it.
  const isShifted = header.cells.filter(Boolean).length > 2 && cells.length > header.cells.length;
  if (isShifted || cells.findLastIndex(Boolean) > header.cells.findLastIndex(Boolean))
    throw usageError(
      `${where} has more fields than there are columns: put a value that contains the delimiter in quotes`,
    );
  const fields: Record<string, unknown> = {};
  for (const [index, field] of columns) {
    const cell = cells[index];
    // R writes NA for a missing number.
    if (field === "ttl_ms" && cell && cell !== "NA") fields[field] = TTL.test(cell) ? Number(cell) : cell;
    if (field === "ttl_ms") continue;
    if (cell === undefined) throw usageError(`${where} has too few fields: expected a key and a value`);
    if (field === "key") refuseInvisible(cell, where);
    fields[field] = cell;
  }
  return entryOfFields(fields, where);
}
