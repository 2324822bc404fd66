import { constants, createReadStream, readFileSync, statSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { setImmediate } from "node:timers/promises";
import { SYSTEM_FILES } from "../../node/storage/directory/files.ts";
import { KernelLock } from "../../node/storage/directory/kernel-lock.ts";
import type { Files } from "../../node/storage/disk.ts";

/** A week has thousands of files below this size, for which a stream costs more than the reading. */
const SMALL_BYTES = 2 ** 20;

/** The seam below a backup's directory: the storage's files, which may here be larger than the memory. */
export interface BackupDisk extends Files {
  size(path: string): number;
  pieces(path: string): AsyncIterable<Uint8Array>;
  /** The file must exist. */
  append(path: string, bytes: Uint8Array): Promise<void>;
  /** Undefined if another process holds the lock. Throws DataDirectoryError. */
  tryLock(directory: string): { release(): void } | undefined;
}

export const SYSTEM_BACKUP_DISK: BackupDisk = {
  ...SYSTEM_FILES,
  size: (path) => statSync(path).size,
  async *pieces(path) {
    if (statSync(path).size > SMALL_BYTES) yield* createReadStream(path, { highWaterMark: SMALL_BYTES });
    else yield await setImmediate(readFileSync(path));
  },
  append: (path, bytes) => appendFile(path, bytes, { flag: constants.O_WRONLY | constants.O_APPEND }),
  tryLock: (directory) => KernelLock.take(directory),
};
