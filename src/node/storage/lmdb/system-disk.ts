import { promises } from "node:fs";
import { join } from "node:path";
import { DirectoryLock } from "../directory/directory-lock.ts";
import { SYSTEM_FILES } from "../directory/files.ts";
import type { Disk } from "../disk.ts";
import { DATA_FILE } from "../format/schema.ts";
import { SIZES } from "../sizes.ts";
import { checkLmdbFile, lacksKey } from "./lmdb-check.ts";
import { createEnvironment, LmdbEnvironment } from "./lmdb-environment.ts";

const LOCK_FILE = "lock.mdb";

/** The machine's file system, with LMDB. */
export const SYSTEM_DISK: Disk = {
  ...SYSTEM_FILES,
  sizes: SIZES,
  lock: (directory, kind) =>
    kind === "written" ? DirectoryLock.take(directory) : DirectoryLock.takeUnwritten(directory),
  createEnvironment,
  checkEnvironment: checkLmdbFile,
  openEnvironment: (options) => new LmdbEnvironment(options),
  moveEnvironment,
  lacksKey,
};

/**
 * The lock file stores the last commit number, so it is renamed too. It goes first: after a crash in between, no reader
 * in another process holds it, and LMDB reinitializes it.
 */
async function moveEnvironment(from: string, to: string): Promise<() => Promise<void>> {
  // The last close of a deleted file blocks until its space is freed, so it should not happen on the main thread.
  const replaced = await promises.open(join(to, DATA_FILE), "r").catch(() => undefined);
  for (const name of [LOCK_FILE, DATA_FILE]) await promises.rename(join(from, name), join(to, name));
  return async () => replaced?.close();
}
