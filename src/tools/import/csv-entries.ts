import { hinted, usageError } from "../../core/base/program-error.ts";
import { type FoundEntry, refuseLong, type Warn } from "./entry.ts";
import { entryOfFields, refuseInvisible } from "./records.ts";

const DELIMITERS = [",", ";", "\t", "|"];
/** The header must be among this many rows. */
const HEAD_ROWS = 20;
/** Excel's declaration of the delimiter, on the first line. */
const SEPARATOR_LINE = /^sep=(.)(?=[\r\n])/i;
const LINE_END = /\r\n?|\n/;
/** Up to the first run of an odd number of quotes. A lazy loop needs no stack. */
const QUOTED = /"((?:.*?[^"])??(?:"")*)"(?!")/.source;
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
  /** As written. */
  readonly text: string;
  readonly where: string;
}

/** Reads a table with a key column and a value column. Without a header, these are its only columns. */
export function* entriesOfCsv(
  saved: string,
  hasHeader: boolean,
  isTsv: boolean,
  warn: Warn,
): Generator<FoundEntry> {
  const declared = SEPARATOR_LINE.exec(saved);
  const text = saved.slice(declared?.[0].length);
  const candidates = declared?.slice(1) ?? (isTsv && !hasHeader ? ["\t"] : DELIMITERS);
  const [delimiter, headRows] = layoutOf(text, candidates, hasHeader);
  const rows = rowsOf(text, delimiter, "strict");
  const head = Array.from({ length: headRows }, () => rows.next().value as Row);
  const header = head.pop() ?? { cells: ["key", "value"], emptied: [], text: "", where: "" };
  for (const { cells, where } of head) {
    if (cells.filter(Boolean).length > 1)
      throw usageError(`${where} is above the header in ${header.where}, and may be data: remove it`);
    warn(`${where} is above the header, and is skipped as a title`);
  }
  const columns = columnsOf(header, warn);
  const width = header.cells.findLastIndex(Boolean) + 1;
  // Empty cells may pad a row. But with a third column, they may show that an unquoted delimiter has shifted it.
  const cellsMax = header.cells.filter(Boolean).length > 2 ? header.cells.length : Number.POSITIVE_INFINITY;
  const isPadded = header.text.split(delimiter).some((name) => /^ | [\r\n]*$/.test(name));
  for (let row = rows.next().value; row !== undefined;) {
    const { cells, emptied, where } = row;
    row = rows.next().value;
    const total = row === undefined ? (cells.find(Boolean) ?? "") : "";
    if (TOTAL.test(total) && !text.includes(`"${total}"`))
      throw usageError(`${where}: '${total}' may be a totals row: remove the line, or put it in quotes`);
    if (emptied.some((index) => columns.get(index) === "value")) {
      if (!isPadded)
        throw usageError(`${where} has a value of only spaces: put it in quotes, or remove them`);
      warn(`${where} has a value of only spaces, which is stored as empty`);
    }
    if (hasHeader && header.cells.every((name, index) => name.trim() === cells[index]?.trim()))
      throw usageError(`${where} repeats the header: remove it`);
    if (cells.length > cellsMax || cells.findLastIndex(Boolean) >= width)
      throw usageError(
        `${where} has more fields than there are columns: put a value that contains the delimiter in quotes`,
      );
    yield entryOfRow(cells, where, columns);
  }
}

/** The delimiter with which the table has a header, or without one, two columns; and the number of rows above the data. */
function layoutOf(
  text: string,
  candidates: readonly string[],
  hasHeader: boolean,
): readonly [string, number] {
  const [found, other] = candidates.flatMap((delimiter): [string, number][] => {
    // With the wrong delimiter, the quotes look malformed.
    const rows = rowsOf(text, delimiter, "lenient").take(HEAD_ROWS);
    if (!hasHeader) return rows.next().value?.cells.length === 2 ? [[delimiter, 0]] : [];
    const count = rows.map(({ cells }, index) => isHeader(cells) && index + 1).find(Boolean);
    return count ? [[delimiter, count]] : [];
  });
  if (found === undefined && hasHeader)
    throw hinted(
      "header",
      usageError("the table has no header with the columns key and value: add it, or rename the columns"),
    );
  if (found === undefined || other !== undefined)
    throw usageError(
      "the first row is not clearly one key and one value: add a header with the columns key and value",
    );
  return found;
}

/** The rows that are not empty, without the spaces around their fields. If `lenient`, a malformed quote just ends the table. */
function* rowsOf(text: string, delimiter: string, quoting: "strict" | "lenient"): Generator<Row, undefined> {
  const ends = `\\r\\n\\u${delimiter.charCodeAt(0).toString(16).padStart(4, "0")}`;
  // A bare field is matched greedily up to its last visible character. A lazy match would take quadratic time.
  const field = `( *)(?:${QUOTED}[^\\S${ends}]*)?([^${ends}]*[^${ends} ])? *(\\r\\n|[${ends}]|$)`;
  let [line, start, where] = [1, 0, "line 1"];
  let [cells, emptied]: [string[], number[]] = [[], []];
  for (const match of text.matchAll(new RegExp(field, "gsy"))) {
    const [{ length }, spaces, quoted, word = "", end] = match;
    refuseLong(match.index + length - start, where);
    if (quoted === undefined ? word.startsWith('"') : word !== "") {
      if (quoting === "lenient") return void (yield { cells: [...cells, word], emptied, text: "", where });
      throw usageError(
        `${where} is not valid CSV: a quoted field is malformed; check for a missing quote or a truncated file`,
      );
    }
    if (quoted !== undefined) line += quoted.split(LINE_END).length - 1;
    else if (spaces !== "" && word === "") emptied.push(cells.length);
    cells.push(quoted?.split('""').join('"') ?? word);
    if (end === delimiter) continue;
    if (cells.some((cell) => cell.trim() !== ""))
      yield { cells, emptied, text: text.slice(start, match.index + length), where };
    [cells, emptied, start, where] = [[], [], match.index + length, `line ${++line}`];
  }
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

function entryOfRow(cells: Row["cells"], where: string, columns: ReadonlyMap<number, string>): FoundEntry {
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
