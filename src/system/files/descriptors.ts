// Anyone with write access to a directory can replace an entry with a symlink at any time. Node has no `openat`, but on
// Linux a path through /proc/self/fd has the same effect: it stays with the directory that was opened.

import { closeSync, constants, existsSync, lstatSync, openSync } from "node:fs";
import { readdir, rmdir, unlink } from "node:fs/promises";
import { join } from "node:path";

export const DESCRIPTORS = "/proc/self/fd";

/** A descriptor for `using`, which Node offers only for its asynchronous file handles. */
export function closing(fd: number): { readonly fd: number } & Disposable {
  return { fd, [Symbol.dispose]: () => closeSync(fd) };
}

/** Calls `use` with a path that cannot be redirected. Rejects if `directory` itself is a symbolic link. */
export async function withPinned<T>(directory: string, use: (path: string) => T | Promise<T>): Promise<T> {
  using pinned = pin(directory);
  return await use(pinned.path);
}

/** The synchronous form of `withPinned`. Without /proc, it only detects a link that is already there. */
export function pin(directory: string): { readonly path: string } & Disposable {
  const file = closing(openSync(directory, constants.O_DIRECTORY | constants.O_NOFOLLOW));
  return { ...file, path: existsSync(DESCRIPTORS) ? `${DESCRIPTORS}/${file.fd}` : directory };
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
