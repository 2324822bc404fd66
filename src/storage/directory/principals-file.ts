import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { replaceFile } from "./replaced-file.ts";

const PRINCIPALS_FILE = "principals";

/**
 * Reads the copy of the principals that a node uses while it has no state. Undefined when none was written.
 */
export function readPrincipals(directory: string): string | undefined {
  const path = join(directory, PRINCIPALS_FILE);
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}

/** Replaces the copy. The new one is on disk when this returns. */
export function writePrincipals(directory: string, text: string): void {
  replaceFile(directory, PRINCIPALS_FILE, text);
}
