import { closeSync, fsyncSync, openSync } from "node:fs";
import { open, rm } from "node:fs/promises";

/** Deletes a directory and its content in another thread. Succeeds when there is no such directory. */
export function removeInBackground(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true });
}

/** Syncs a file's content, or a directory's names, to disk in another thread. */
export async function syncInBackground(path: string): Promise<void> {
  const file = await open(path, "r");
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Syncs a file's or a directory's content to disk. */
export function syncPath(path: string): void {
  const file = openSync(path, "r");
  try {
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}
