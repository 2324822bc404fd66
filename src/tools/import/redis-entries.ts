import { usageError } from "../../core/base/program-error.ts";
import { type FoundEntry, linesOf, refuseLong } from "./entry.ts";

/** redis-cli quotes every string. Its only bare words are numbers, `NULL` and `ERROR`. A lazy loop needs no stack. */
const FIELD = /"(.*?(?<!\\)(?:\\\\)*)"|(-?\d+)/sy;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", a: "\x07", b: "\b" };

/** Reads alternating names and values from `redis-cli --csv`, with one or more pairs on each line. */
export function* entriesOfRedis(text: string): Generator<FoundEntry> {
  for (const { text: line, number } of linesOf(text)) {
    const where = `line ${number}`;
    let key: Buffer | undefined;
    let count = 0;
    for (const field of fieldsOf(line.trim(), where)) {
      if (key !== undefined) yield { entry: [key, field, {}], where };
      key = ++count % 2 === 0 ? undefined : field;
    }
    if (key !== undefined)
      throw usageError(
        `${where} has ${count} fields: expected alternating names and values, as from HGETALL`,
      );
  }
}

function* fieldsOf(line: string, where: string): Generator<Buffer> {
  for (let at = 0; at < line.length;) {
    FIELD.lastIndex = at;
    const [, quoted, number] = FIELD.exec(line) ?? [];
    const field = quoted ?? number;
    if (field === undefined || (line[FIELD.lastIndex] ?? ",") !== ",")
      throw usageError(`${where}${flawAt(line.slice(at))}`);
    at = FIELD.lastIndex + 1;
    refuseLong(field.length, `a field in ${where}`);
    yield unescaped(field);
  }
}

function flawAt(rest: string): string {
  if (rest.startsWith("ERROR,")) return `: Redis refused the command: ${rest.slice("ERROR,".length, 200)}`;
  return rest.startsWith("NULL")
    ? ": a value is NULL: there is no such key"
    : " is not redis-cli --csv output";
}

/** Decodes a quoted field. redis-cli escapes unprintable bytes as C does. */
function unescaped(text: string): Buffer {
  const bytes = Buffer.from(text);
  const source = bytes.toString("latin1");
  let length = 0;
  for (const [, hex, letter, literal = ""] of source.matchAll(/\\x([0-9a-f]{2})|\\(.)|([^\\]+)/gis))
    length += bytes.write(hex ?? ESCAPES[letter ?? ""] ?? letter ?? literal, length, hex ? "hex" : "latin1");
  return bytes.subarray(0, length);
}
