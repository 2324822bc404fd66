import { existsSync, mkdirSync } from "node:fs";
import { dirname, resolve } from "node:path";

/**
 * Creates a directory and any missing parents with owner-only permissions. Throws a single-line `Error`. Avoids Node's
 * recursive mkdir, which loops forever under a directory such as /proc that exists but returns ENOENT.
 */
export function makeDirectories(path: string): void {
  const missing: string[] = [];
  for (let current = resolve(path); !existsSync(current); current = dirname(current))
    missing.unshift(current);
  for (const directory of missing) makeDirectory(directory);
}

function makeDirectory(path: string): void {
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? "unknown error";
    // Another command may have created it concurrently.
    if (code === "EEXIST" && existsSync(path)) return;
    throw new Error(`cannot create the directory ${path}: ${code}`, { cause: error });
  }
}
