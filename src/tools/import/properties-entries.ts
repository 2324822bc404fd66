import { Properties } from "properties-file/parser";
import { usageError } from "../../core/base/program-error.ts";
import type { FoundEntry } from "./entry.ts";
import { textEntry } from "./records.ts";

/** Reads a Java properties file by the rules of `java.util.Properties.load`. */
export function entriesOfProperties(text: string): readonly FoundEntry[] {
  return parsed(text)
    .getProperties()
    .map(({ key, value, startingLineNumber }) => textEntry(key, value, `line ${startingLineNumber}`));
}

function parsed(text: string): Properties {
  try {
    return new Properties(text);
  } catch (error) {
    throw usageError(`${(error as Error).message}: write \\\\ for a backslash`);
  }
}
