import { parseEnv } from "node:util";
import type { Entry } from "../data/entry.ts";
import { entryOfFields } from "../data/entry-lines.ts";
import { usageError } from "../program/program-error.ts";

const SETTING = /^\s*(?:export\s+)?([^\s=#'"]+)\s*=(.*)$/;
/** `parseEnv` silently drops whatever follows the closing quote. */
const TEXT_AFTER_QUOTE = /^\s*(?:"[^"]*"|'[^']*'|`[^`]*`)(?!\s*$|\s+#)/;

/** The entries of an environment file: NAME=VALUE, quoted or not, and comments. */
export function entriesOfEnv(text: string): readonly Entry[] {
  return text.split("\n").flatMap((line, index) => {
    if (/^\s*(?:#|$)/.test(line)) return [];
    const where = `line ${index + 1}`;
    const [, key, written = ""] = SETTING.exec(line) ?? [];
    if (key === undefined) throw usageError(`${where} is not NAME=VALUE`);
    const isQuoted = /^\s*['"`]/.test(written);
    if (!isQuoted && written.includes("#"))
      throw usageError(`${where}: a # may begin a comment, or belong to the value: put the value in quotes`);
    if (TEXT_AFTER_QUOTE.test(written))
      throw usageError(
        `${where}: text follows the closing quote: enclose the value in a kind of quote that it does not contain`,
      );
    const value = parseEnv(`VALUE=${written.trim()}`)["VALUE"];
    if (value === undefined) throw usageError(`${where}: a quote is not closed in this line`);
    return [entryOfFields({ key, value }, where)];
  });
}

const FIELD = /\s*(?:"((?:[^"\\]|\\.)*)"|([^",]*))\s*(?:,|$)/y;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", a: "\x07", b: "\b" };

/** Reads alternating names and values from `redis-cli --csv`, with one or more pairs on each line. */
export function entriesOfRedis(text: string): readonly Entry[] {
  return text.split("\n").flatMap((line, index) => {
    const where = `line ${index + 1}`;
    const fields = redisFields(line.trim(), where);
    if (fields.length % 2 !== 0)
      throw usageError(
        `${where} has ${fields.length} fields: expected alternating names and values, as from HGETALL`,
      );
    return fields.flatMap((key, at) => {
      if (at % 2 !== 0) return [];
      const entry = { key_b64: key.toString("base64"), value_b64: fields[at + 1]?.toString("base64") };
      return [entryOfFields(entry, where)];
    });
  });
}

function redisFields(line: string, where: string): readonly Buffer[] {
  const fields: Buffer[] = [];
  FIELD.lastIndex = 0;
  while (FIELD.lastIndex < line.length) {
    const [, quoted, bare = ""] = FIELD.exec(line) ?? [];
    if (FIELD.lastIndex === 0) throw usageError(`${where} is not what redis-cli --csv prints`);
    if (quoted === undefined && bare === "NULL")
      throw usageError(`${where}: a value is NULL: there is no such key`);
    fields.push(quoted === undefined ? Buffer.from(bare) : unescaped(quoted));
  }
  return fields;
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
