import { DirectoryLock } from "../directory/directory-lock.ts";
import { SYSTEM_FILES } from "../directory/files.ts";
import type { Disk } from "../disk.ts";
import { SIZES } from "../sizes.ts";
import { checkLmdbFile, lacksKey } from "./lmdb-check.ts";
import { createEnvironment, LmdbEnvironment } from "./lmdb-environment.ts";

/** The machine's file system, with LMDB. */
export const SYSTEM_DISK: Disk = {
  ...SYSTEM_FILES,
  sizes: SIZES,
  lock: (directory, kind) =>
    kind === "written" ? DirectoryLock.take(directory) : DirectoryLock.takeUnwritten(directory),
  createEnvironment,
  checkEnvironment: checkLmdbFile,
  openEnvironment: (options) => new LmdbEnvironment(options),
  lacksKey,
};
