import { hinted, usageError } from "../../core/base/program-error.ts";
import { parseJson } from "../../core/kv/arguments/json-text.ts";
import { isBase64, looksEncoded } from "./base64.ts";

/** The formats that `import` reads. `export` writes `jsonl`. */
export const IMPORT_FORMATS = [
  "jsonl",
  "json",
  "consul",
  "etcd",
  "csv",
  "redis",
  "env",
  "properties",
] as const;
export type ImportFormat = (typeof IMPORT_FORMATS)[number];

/** The syntax of the input. Data from Consul and etcd can have several. */
export type Syntax = Exclude<ImportFormat, "consul" | "etcd">;

/** The limit for a JSON line. It fits the longest key and value with every byte escaped. */
export const LINE_BYTES_MAX = 10 * 1024 * 1024;

/** Properties that hold a document's array of entries. */
const LISTS = ["kvs", "items", "records"];
const LIST_AHEAD = new RegExp(`^\\{\\s*"(?:header|${LISTS.join("|")})"|^\\{"kind":"records"`);
const REDIS_FIELD = '(?:"[^"\\\\]*(?:\\\\.[^"\\\\]*)*"|NULL|-?\\d+)';
const REDIS_ROW = new RegExp(`^${REDIS_FIELD}(?:,${REDIS_FIELD})*$`);
const REDIS_ESCAPE = /\\(?:[nrtab"\\]|x[0-9a-f]{2})/;

/** The header of a table whose cells are all quoted. */
const NAMED_COLUMNS = /^(?=.*"key)(?=.*"value)/i;

/** The first complete lines of the input. `isWhole` is set if they are the entire input. */
export interface Head {
  readonly text: string;
  readonly isWhole: boolean;
}

/** Detects the format. Throws a usage error if it is unknown or ambiguous. */
export function formatOf({ text, isWhole }: Head): Syntax {
  const lines = text.split("\n").map((line) => line.trim());
  const filled = lines.filter((line) => line !== "");
  const [first = ""] = filled;
  if (first.startsWith("[")) return "json";
  if (first.startsWith("{")) return isDocument(first, isWhole && filled.length === 1) ? "json" : "jsonl";
  if (/^sep=.$/i.test(first)) return "csv";
  const setting = filled.find((line) => !line.startsWith("#")) ?? "";
  if (/^(?:export\s+)?[\w./:-]+\s*=/.test(setting)) return isBase64Table(filled) ? "csv" : "env";
  const number = lines.indexOf(first) + 1;
  const json = filled.findIndex((line) => /^[{[]/.test(line));
  // After an odd number of quotes, the line continues a quoted cell of a table.
  if (json !== -1 && filled.slice(0, json).join("").split('"').length % 2 === 1) {
    const message = `line ${number} is not JSON, but a later line is: remove everything except the export`;
    throw hinted("notJson", usageError(message));
  }
  if (REDIS_ROW.test(first) && isRedis(first) && !(filled.length > 1 && NAMED_COLUMNS.test(first)))
    return "redis";
  if (filled.every((line) => REDIS_ROW.test(line)) && REDIS_ESCAPE.test(text) && !NAMED_COLUMNS.test(first))
    throw hinted("escapes", usageError("the backslashes may be redis-cli escapes or plain text"));
  if (filled.length === 0) return "jsonl";
  if (filled.some((line) => /[,;\t|]/.test(line))) return "csv";
  const message = `line ${number} is not JSON or CSV; import reads ${IMPORT_FORMATS.join(", ")}`;
  throw hinted("noFormat", usageError(message));
}

/** The syntax of a Consul or etcd dump: one JSON document, unless a tool such as jq has reshaped it. */
export function syntaxOfDump({ text, isWhole }: Head): Syntax {
  const [first = "", second] = text
    .trim()
    .split("\n", 2)
    .map((line) => line.trim());
  if (!/^[{[]/.test(first)) return /[,;\t|]/.test(first) ? "csv" : "json";
  const isObject = first.startsWith("{") && first.endsWith("}");
  return isObject && !isDocument(first, isWhole && second === undefined) ? "jsonl" : "json";
}

/** The padding in a row such as `YQ==,MQ==` makes it resemble an assignment. */
function isBase64Table(lines: readonly string[]): boolean {
  const rows = lines.map((line) => line.split(/[,\t]/, 3));
  return rows.some(([, value]) => looksEncoded(value)) && rows.flat().every(isBase64);
}

/** Whether the first line belongs to one JSON document, rather than being the first of many JSON lines. */
function isDocument(line: string, isOnly: boolean): boolean {
  if (LIST_AHEAD.test(line)) return true;
  if (line.length > LINE_BYTES_MAX) return true;
  const json = parseJson(new TextEncoder().encode(line));
  if (typeof json === "string") return /[{[,]$/.test(line);
  if (json.kind !== "object") return false;
  const names = [...json.members.keys()];
  return (
    names.some((name) => LISTS.includes(name)) ||
    (isOnly && !names.some((name) => /^key(?:_b64)?$/i.test(name)))
  );
}

/** `redis-cli --csv` prints all names and values on one line. */
function isRedis(row: string): boolean {
  const fields = row.match(new RegExp(REDIS_FIELD, "g")) ?? [];
  return fields.length > 2;
}
