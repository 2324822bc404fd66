import { Properties } from "properties-file/parser";
import { usageError } from "../../core/base/program-error.ts";
import { type FoundEntry, linesOf, refuseLong } from "./entry.ts";
import { textEntry } from "./records.ts";

/** A line that is blank or a comment; or a setting, which continues after a line that ends in an unescaped backslash. */
const LOGICAL_LINE = /[ \t\f]*(?:[#!][^\n]*)?(?:\n|$)|(.*?(?:(?<!\\)(?:\\\\)*\n|$))/gsy;
const MALFORMED_ESCAPE = /(?<!\\)(?:\\\\)*\\u(?![\da-fA-F]{4})/;

/** Reads a Java properties file by the rules of `java.util.Properties.load`. */
export function* entriesOfProperties(text: string): Generator<FoundEntry> {
  let line = 1;
  for (const [, setting] of text.matchAll(LOGICAL_LINE)) {
    if (setting !== undefined)
      for (const { key, value } of parsed(setting, line)) yield textEntry(key, value, `line ${line}`);
    line += setting === undefined ? 1 : setting.split("\n").length - 1;
  }
}

function parsed(setting: string, line: number): ReturnType<Properties["getProperties"]> {
  refuseLong(setting.length, `line ${line}`);
  try {
    // The parser would drop a byte order mark at the start.
    return new Properties(`\n${setting}`).getProperties();
  } catch {
    const below = (linesOf(setting).find(({ text }) => MALFORMED_ESCAPE.test(text))?.number ?? 1) - 1;
    // biome-ignore lint/style/useErrorCause: the cause quotes the value, which may be a secret
    throw usageError(`line ${line + below} has a malformed \\u escape: write \\\\ for a backslash`);
  }
}
