import { existsSync, mkdirSync } from "node:fs";
import { dirname, resolve } from "node:path";

/**
 * Makes a directory and its missing parents, for this user only. Throws an `Error` with a message of one line. It
 * makes them one by one, because Node's recursive mkdir loops forever under a directory such as /proc, which exists
 * but answers ENOENT.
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
    // Another command may have made it meanwhile.
    if (code === "EEXIST" && existsSync(path)) return;
    throw new Error(`cannot create the directory ${path}: ${code}`, { cause: error });
  }
}
