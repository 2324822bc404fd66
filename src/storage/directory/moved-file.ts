import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { DirectoryLock } from "./directory-lock.ts";
import { replaceFile } from "./replaced-file.ts";

const MOVED_FILE = "moved";

/**
 * Reads what a data directory was told about members that moved while all nodes were down. Undefined when
 * there is nothing.
 */
export function readMovedMembers(directory: string): string | undefined {
  const path = join(directory, MOVED_FILE);
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}

/**
 * Tells a stopped node that members have moved. Rejects with DataDirectoryError `in_use` when the node is
 * running.
 */
export async function writeMovedMembers(directory: string, text: string): Promise<void> {
  const lock = await DirectoryLock.take(directory);
  try {
    replaceFile(directory, MOVED_FILE, text);
  } finally {
    await lock.release();
  }
}
