import { readdirSync, rmdirSync, rmSync, statSync } from "node:fs";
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
    if (pinned === undefined) return rmSync(path, { recursive: true, force: true });
    for (const name of readdirSync(pinned.path)) rmSync(join(pinned.path, name), { recursive: true });
    pinned.close();
    rmdirSync(path);
  };
  // A failed commit terminates the process immediately.
  process.once("exit", remove);
  try {
    return await use(pinned?.path ?? path);
  } finally {
    process.off("exit", remove);
    remove();
  }
}

/** The owner of the parent may have replaced root's new directory. */
function pinOwn(path: string): ReturnType<typeof pin> {
  const pinned = pin(path);
  if (statSync(pinned.path).uid === 0 && readdirSync(pinned.path).length === 0) return pinned;
  pinned.close();
  throw new Error("another user has replaced it");
}
