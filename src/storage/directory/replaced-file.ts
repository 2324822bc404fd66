import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The name that a file of a data directory has while it is being written. */
export function unfinished(name: string): string {
  return `${name}.new`;
}

/**
 * Puts a file of mode 0600 into a data directory, replacing the old one. Readers, also after a crash, find
 * either the old text or the new one, whole. On disk when this returns.
 */
export function replaceFile(directory: string, name: string, text: string): void {
  const fresh = join(directory, unfinished(name));
  rmSync(fresh, { force: true });
  const file = openSync(fresh, "wx", 0o600);
  try {
    writeFileSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  renameSync(fresh, join(directory, name));
  const parent = openSync(directory, "r");
  fsyncSync(parent);
  closeSync(parent);
}
