import { mkdir, open, readdir, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { makeDirectories } from "../../dev/make-directories.ts";
import { EXIT_CODES } from "../program/exit-codes.ts";
import { ProgramError } from "../program/program-error.ts";

/**
 * Writes files that hold secrets into a new directory, or an empty one: mode 0600 in 0700, all of them or none, on
 * disk when this resolves. Rejects with a ProgramError.
 */
export async function writeSecretDirectory(
  directory: string,
  files: ReadonlyMap<string, string>,
): Promise<void> {
  const path = resolve(directory);
  await refuseFull(directory);
  const part = `${path}.${process.pid}.part`;
  try {
    makeDirectories(dirname(path));
    await mkdir(part, { mode: 0o700 });
    for (const [name, text] of files)
      await writeFile(join(part, name), text, { flag: "wx", mode: 0o600, flush: true });
    // In a working copy nothing of it is ever to be committed.
    await writeFile(join(part, ".gitignore"), "*\n", { mode: 0o600, flush: true });
    await syncDirectory(part);
    await rename(part, path);
    await syncDirectory(dirname(path));
  } catch (error) {
    await rm(part, { recursive: true, force: true });
    throw cannotWrite(directory, error);
  }
}

/** A name that is taken is never written over: an old key may be the only one that opens something. */
async function refuseFull(directory: string): Promise<void> {
  const names = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return [];
    throw cannotWrite(directory, error);
  });
  if (names.length === 0) return;
  const message = `'${directory}' is not empty (${names[0]}): name another directory; nothing is ever written over`;
  throw new ProgramError(message, { exitCode: EXIT_CODES.local, code: "exists" });
}

async function syncDirectory(path: string): Promise<void> {
  const handle = await open(path, "r");
  await handle.sync();
  await handle.close();
}

function cannotWrite(path: string, cause: unknown): ProgramError {
  const reason =
    (cause as NodeJS.ErrnoException).code ?? (cause instanceof Error ? cause.message : "unknown error");
  const message = `cannot write to '${path}': ${reason}; name a place with room that you may write to`;
  return new ProgramError(message, { exitCode: EXIT_CODES.local, code: "file", cause });
}
