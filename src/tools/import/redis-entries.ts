import { usageError } from "../../core/base/program-error.ts";
import type { FoundEntry } from "./entry.ts";

/** redis-cli quotes every string. Its only bare words are numbers, `NULL` and `ERROR`. */
const FIELD = /(?:"([^"\\]*(?:\\.[^"\\]*)*)"|(-?\d+))(?:,|$)/y;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", a: "\x07", b: "\b" };

/** Reads alternating names and values from `redis-cli --csv`, with one or more pairs on each line. */
export function entriesOfRedis(text: string): readonly FoundEntry[] {
  return text.split("\n").flatMap((line, index) => {
    const where = `line ${index + 1}`;
    const fields = fieldsOf(line.trim(), where);
    return fields.flatMap((key, at): FoundEntry[] => {
      if (at % 2 !== 0) return [];
      const value = fields[at + 1];
      if (value !== undefined) return [{ entry: [key, value, {}], where }];
      throw usageError(
        `${where} has ${fields.length} fields: expected alternating names and values, as from HGETALL`,
      );
    });
  });
}

function fieldsOf(line: string, where: string): readonly Buffer[] {
  const fields: Buffer[] = [];
  for (let at = 0; at < line.length; at = FIELD.lastIndex) {
    FIELD.lastIndex = at;
    const [, quoted, number] = FIELD.exec(line) ?? [];
    const field = quoted ?? number;
    if (field === undefined) throw usageError(`${where}${flawAt(line.slice(at))}`);
    fields.push(unescaped(field));
  }
  return fields;
}

function flawAt(rest: string): string {
  if (rest.startsWith("ERROR,")) return `: Redis refused the command: ${rest.slice("ERROR,".length, 200)}`;
  return rest.startsWith("NULL")
    ? ": a value is NULL: there is no such key"
    : " is not redis-cli --csv output";
}

/** Decodes a quoted field. redis-cli escapes unprintable bytes as C does. */
function unescaped(text: string): Buffer {
  const parts = [...text.matchAll(/\\x([0-9a-f]{2})|\\(.)|([^\\]+)/gis)].map(
    ([, hex, letter, plain = ""]) => {
      if (hex !== undefined) return Buffer.from(hex, "hex");
      return Buffer.from(letter === undefined ? plain : (ESCAPES[letter] ?? letter));
    },
  );
  return Buffer.concat(parts);
}
