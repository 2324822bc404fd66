import { parseJson } from "../../kv/json-text.ts";
import { usageError } from "../program/program-error.ts";

/** What `import` reads; `jsonl` is what kvd's own exports are. */
export const IMPORT_FORMATS = ["jsonl", "json", "consul", "etcd", "csv", "redis", "env"] as const;
export type ImportFormat = (typeof IMPORT_FORMATS)[number];

/** Members of documents that hold their entries in a list. */
const LISTS = ["kvs", "items", "records"];
const LIST_AHEAD = new RegExp(`^\\{\\s*"(?:header|${LISTS.join("|")})"|^\\{"kind":"records"`);
const REDIS_FIELD = '(?:"(?:[^"\\\\]|\\\\.)*"|NULL|-?\\d+)';
const REDIS_ROW = new RegExp(`^${REDIS_FIELD}(?:,${REDIS_FIELD})*$`);

/** The first row of a table in which everything is quoted. */
const NAMED_COLUMNS = /^(?=.*"key)(?=.*"value)/i;

/** How a text begins: its first `text`, which is all of it when `isWhole`. */
export interface Head {
  readonly text: string;
  readonly isWhole: boolean;
}

/** Which format a text is in, by its beginning. Throws a usage error that names them all when it is none. */
export function formatOf({ text, isWhole }: Head): ImportFormat {
  const lines = text.split("\n").map((line) => line.trim());
  const filled = lines.filter((line) => line !== "");
  const [first = ""] = filled;
  if (first.startsWith("[")) return "json";
  if (first.startsWith("{")) return isDocument(first, isWhole && filled.length === 1) ? "json" : "jsonl";
  const json = filled.findIndex((line) => /^[{[]/.test(line));
  if (json !== -1)
    throw usageError(
      `line ${lines.indexOf(first) + 1} stands before the JSON and is none: leave in the file what was exported, and nothing else`,
    );
  if (/^sep=.$/i.test(first)) return "csv";
  const setting = filled.find((line) => !line.startsWith("#")) ?? "";
  if (/^(?:export\s+)?[\w./:-]+\s*=/.test(setting)) return "env";
  if (REDIS_ROW.test(first) && isRedis(first) && !(filled.length > 1 && NAMED_COLUMNS.test(first)))
    return "redis";
  if (filled.length === 0) return "jsonl";
  if (filled.some((line) => /[,;\t|]/.test(line))) return "csv";
  const number = lines.indexOf(first) + 1;
  throw usageError(
    `line ${number} is no JSON, and no CSV either; import reads ${IMPORT_FORMATS.join(", ")}: name one by --format; ` +
      "etcdctl needs -w json, and of a kvd cluster kvcli export writes what is read",
  );
}

/** Whether an object is more than the first of many lines: it goes on in the next one, or holds all entries itself. */
function isDocument(line: string, isOnly: boolean): boolean {
  if (LIST_AHEAD.test(line)) return true;
  const json = parseJson(new TextEncoder().encode(line));
  if (typeof json === "string") return /[{[,]$/.test(line);
  if (json.kind !== "object") return false;
  const names = [...json.members.keys()];
  return (
    names.some((name) => LISTS.includes(name)) ||
    (isOnly && !names.some((name) => /^key(?:_b64)?$/i.test(name)))
  );
}

/** `redis-cli --csv` writes names and values in turn on one line, and escapes as C does. */
function isRedis(row: string): boolean {
  const fields = row.match(new RegExp(REDIS_FIELD, "g")) ?? [];
  return fields.length > 2;
}
