import { usageError } from "../../core/base/program-error.ts";
import type { ImportEntry } from "./entry.ts";
import { entryOfFields } from "./entry-lines.ts";
import type { Warn } from "./foreign-fields.ts";

const ESCAPES: Readonly<Record<string, string>> = { t: "\t", n: "\n", f: "\f", r: "\r" };

/** Reads a Java properties file by the rules of `java.util.Properties.load`. */
export function entriesOfProperties(text: string, warn: Warn): readonly ImportEntry[] {
  const entries = new Map<string, ImportEntry>();
  for (const { line, where } of logicalLines(text)) {
    const keyEnd = `${masked(line)}=`.search(/[=: \t\f]/);
    const key = unescaped(line.slice(0, keyEnd), where);
    const value = unescaped(line.slice(keyEnd).replace(/^[ \t\f]*[=:]?[ \t\f]*/, ""), where);
    if (entries.has(key)) warn(`${where}: ${key} is duplicated, so the last value is used`);
    entries.set(key, entryOfFields({ key, value }, where));
  }
  return [...entries.values()];
}

/** Drops comments, and joins a line that ends in a backslash with the next one. */
function* logicalLines(text: string): Generator<{ readonly line: string; readonly where: string }> {
  let [line, where] = ["", ""];
  for (const [index, indented] of [...text.split(/\r\n?|\n/), ""].entries()) {
    const part = indented.replace(/^[ \t\f]+/, "");
    if (line === "") {
      if (/^(?:[#!]|$)/.test(part)) continue;
      where = `line ${index + 1}`;
    }
    if (masked(part).endsWith("\\")) line += part.slice(0, -1);
    else {
      yield { line: line + part, where };
      line = "";
    }
  }
}

/** Masks escaped characters, preserving offsets. */
function masked(text: string): string {
  return text.replace(/\\./gs, "__");
}

function unescaped(text: string, where: string): string {
  return text.replace(/\\(?:u([0-9a-fA-F]{4})|(.))/gs, (_, hex: string | undefined, letter: string) => {
    if (letter === "u")
      throw usageError(`${where}: \\u requires four hexadecimal digits; write \\\\ for a backslash`);
    return hex === undefined ? (ESCAPES[letter] ?? letter) : String.fromCharCode(Number.parseInt(hex, 16));
  });
}
