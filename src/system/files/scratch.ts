import { rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { local } from "./whole-file.ts";

/** Gives `use` a private directory beside `file`, or else among the temporary files, and always removes it. */
export async function withScratch<T>(
  file: string | undefined,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const start = `${file ?? join(tmpdir(), "kvd")}.scratch`;
  const path = await local(start, () => mkdtemp(`${start}-`));
  const remove = (): void => rmSync(path, { recursive: true, force: true });
  // A failed commit ends the process at once.
  process.once("exit", remove);
  try {
    return await use(path);
  } finally {
    process.off("exit", remove);
    remove();
  }
}
