// Anyone with write access to a directory can replace an entry with a symlink at any time. Node has no `openat`, but on
// Linux a path through /proc/self/fd has the same effect: it stays with the directory that was opened.

import { closeSync, constants, existsSync, lstatSync, openSync } from "node:fs";
import { readdir, rmdir, unlink } from "node:fs/promises";
import { join } from "node:path";

export const DESCRIPTORS = "/proc/self/fd";

/** Calls `use` with a path that cannot be redirected. Rejects if `directory` itself is a symbolic link. */
export async function withPinned<T>(directory: string, use: (path: string) => T | Promise<T>): Promise<T> {
  const { path, close } = pin(directory);
  try {
    return await use(path);
  } finally {
    close();
  }
}

/** The synchronous form of `withPinned`. Without /proc, it only detects a link that is already there. */
export function pin(directory: string): { readonly path: string; close(): void } {
  const descriptor = openSync(directory, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  const path = existsSync(DESCRIPTORS) ? `${DESCRIPTORS}/${descriptor}` : directory;
  return { path, close: () => closeSync(descriptor) };
}

/** Like `rm -rf`. Node's implementation follows a symlink that concurrently replaces a directory. */
export async function removeTree(path: string): Promise<void> {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (!stats.isDirectory()) return unlink(path);
  await withPinned(path, async (pinned) => {
    for (const name of await readdir(pinned)) await removeTree(join(pinned, name));
  });
  await rmdir(path);
}
