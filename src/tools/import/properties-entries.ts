import { Properties } from "properties-file/parser";
import { usageError } from "../../core/base/program-error.ts";
import type { FoundEntry } from "./entry.ts";
import { textEntry } from "./records.ts";

const MALFORMED_ESCAPE = /^(?!\s*[#!])(?:[^\\]|\\.)*?\\u(?![\da-fA-F]{4})/;

/** Reads a Java properties file by the rules of `java.util.Properties.load`. */
export function entriesOfProperties(text: string): readonly FoundEntry[] {
  return parsed(text)
    .getProperties()
    .map(({ key, value, startingLineNumber }) => textEntry(key, value, `line ${startingLineNumber}`));
}

function parsed(text: string): Properties {
  try {
    return new Properties(text);
  } catch {
    const line = text.split("\n").findIndex((one) => MALFORMED_ESCAPE.test(one)) + 1;
    // biome-ignore lint/style/useErrorCause: the cause quotes the value, which may be a secret
    throw usageError(`line ${line} has a malformed \\u escape: write \\\\ for a backslash`);
  }
}
