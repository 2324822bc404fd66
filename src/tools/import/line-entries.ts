import { hinted, usageError } from "../../core/base/program-error.ts";
import type { ImportEntry } from "./entry.ts";
import { entryOfFields } from "./entry-lines.ts";
import type { RecordSource } from "./foreign-fields.ts";

const COMMENT = /[^\S\n]*(?:#[^\n]*)?(?:\n|$)/y;
/** The name, and the value: in quotes, where it may span lines, or the rest of the line. */
const SETTING = /[^\S\n]*(?:export[^\S\n]+)?([^\s=#'"]+)[^\S\n]*=[^\S\n]*("[^"]*"|'[^']*'|`[^`]*`|[^\n#]*)/y;
/** The syntax that a shell and dotenv read differently, by the value's first character. */
const READ_DIFFERENTLY: Readonly<Record<string, RegExp>> = { "'": /(?!)/, '"': /[$`]|\\["nr\n]/, "`": /^/ };
/** Other unquoted syntax, such as a space or `&`, assigns nothing in a shell, so such a file is meant for dotenv. */
const SHELL_SYNTAX = /[$`\\'";]|^\(|\s\w+=|(?:^|:)~/;

/**
 * Parses an environment file as dotenv does. Throws a usage error if a shell would end a value elsewhere, or if the format
 * is a guess and a shell would read another value.
 */
export function entriesOfEnv(text: string, { isDetected, warn }: RecordSource): readonly ImportEntry[] {
  const entries = new Map<string, ImportEntry>();
  for (let at = 0, line = 1; at < text.length; line++) {
    const where = `line ${line}`;
    const setting = matchAt(COMMENT, text, at) === undefined ? matchAt(SETTING, text, at) : [""];
    if (setting === undefined) throw usageError(`${where} is not NAME=VALUE`);
    const [whole = "", key, written = ""] = setting;
    const [remainder] = matchAt(COMMENT, text, at + whole.length) ?? [];
    if (key !== undefined) {
      refuseUncertainEnd(whole, written, { remainder, where });
      if (entries.has(key)) warn(`${where}: ${key} is duplicated, so the last value is used`);
      const withoutDoubledBackslashes = written.startsWith('"')
        ? written.replaceAll("\\\\", "")
        : written.trimEnd();
      if (isDetected && (READ_DIFFERENTLY[written.charAt(0)] ?? SHELL_SYNTAX).test(withoutDoubledBackslashes))
        throw hinted(
          "dotenv",
          usageError(
            `${where}: a shell would read ${key} differently from dotenv: write the intended value in single quotes`,
          ),
        );
      entries.set(key, entryOfFields({ key, value: envValue(written.trimEnd()) }, where));
    }
    at += whole.length + (remainder?.length ?? 0);
    line += written.split("\n").length - 1;
  }
  return [...entries.values()];
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | undefined {
  pattern.lastIndex = at;
  return pattern.exec(text) ?? undefined;
}

/** `remainder` is the blanks and the comment after the value, or undefined if something else follows it. */
function refuseUncertainEnd(
  setting: string,
  written: string,
  { remainder, where }: { readonly remainder: string | undefined; readonly where: string },
): void {
  const isQuoted = /^['"`]/.test(written);
  if (isQuoted && (written.length === 1 || written.at(-1) !== written[0]))
    throw usageError(`${where}: a quote is not closed`);
  const isGlued = remainder?.startsWith("#") === true && !/\s/.test(setting.slice(-1));
  if (isQuoted && (remainder === undefined || isGlued))
    throw usageError(
      `${where}: text follows the closing quote: enclose the value in a quote character that it does not contain`,
    );
  if (isGlued)
    throw usageError(`${where}: a # may begin a comment, or belong to the value: put the value in quotes`);
}

function envValue(written: string): string {
  // dotenv would read a newline in "C:\\new". A shell reads an escaped backslash, as the author intended.
  if (written.startsWith('"'))
    return written.slice(1, -1).replace(/\\[\\n]/g, (escaped) => (escaped === "\\n" ? "\n" : "\\"));
  return /^['`]/.test(written) ? written.slice(1, -1) : written;
}

const FIELD = /\s*(?!\s)(?:"([^"\\]*(?:\\.[^"\\]*)*)"\s*|([^",]*))(?:,|$)/y;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", a: "\x07", b: "\b" };

/** Reads alternating names and values from `redis-cli --csv`, with one or more pairs on each line. */
export function entriesOfRedis(text: string): readonly ImportEntry[] {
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
    if (FIELD.lastIndex === 0) throw usageError(`${where} is not valid redis-cli --csv output`);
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
