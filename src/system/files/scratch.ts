import { readdirSync, rmdirSync, statSync, unlinkSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pin } from "./descriptors.ts";
import { isExposed } from "./owner.ts";
import { local } from "./whole-file.ts";

/** Calls `use` with a private directory next to `file`, or else in the temporary directory. Always removes it. */
export async function withScratch<T>(
  file: string | undefined,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const start = `${file ?? join(tmpdir(), "kvd")}.scratch`;
  const path = await local(file === undefined ? tmpdir() : start, () => mkdtemp(`${start}-`));
  const pinned = isExposed(path) ? await local(path, async () => pinOwn(path)) : undefined;
  const remove = (): void => {
    try {
      removeContents(pinned?.path ?? path);
      rmdirSync(path);
    } catch (error) {
      const { code = "" } = error as NodeJS.ErrnoException;
      // NFS and FUSE keep a file that is still open under a hidden name, so the rest has to wait for the exit.
      if (["ENOTEMPTY", "EBUSY"].includes(code)) return;
      if (code !== "ENOENT") throw error;
    }
    process.off("exit", remove);
    pinned?.[Symbol.dispose]();
  };
  // A failed commit terminates the process immediately.
  process.once("exit", remove);
  try {
    return await use(pinned?.path ?? path);
  } finally {
    remove();
  }
}

/** Makes one pass. `rmSync` repeats until the directory is empty, which may be forever. */
function removeContents(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) removeContents(path);
    (entry.isDirectory() ? rmdirSync : unlinkSync)(path);
  }
}

/** The owner of the parent may have replaced root's new directory. */
function pinOwn(path: string): ReturnType<typeof pin> {
  const pinned = pin(path);
  if (statSync(pinned.path).uid === 0 && readdirSync(pinned.path).length === 0) return pinned;
  pinned[Symbol.dispose]();
  throw new Error("another user has replaced it");
}
