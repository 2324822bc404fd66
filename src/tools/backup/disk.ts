import { constants, createReadStream, readFileSync, statSync, writeFileSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { setImmediate } from "node:timers/promises";
import { SYSTEM_FILES } from "../../node/storage/directory/files.ts";
import { KernelLock } from "../../node/storage/directory/kernel-lock.ts";
import type { Files } from "../../node/storage/disk.ts";
import { removeTree } from "../../system/files/descriptors.ts";

/** A week of backups has thousands of files below this size, for which setting up a stream costs more than the read. */
const SMALL_BYTES = 2 ** 20;

/** What the reader of a backup needs. Files may be larger than memory. */
export interface ReadableDisk extends Pick<Files, "exists" | "list" | "read"> {
  /** Only on a remote: the generations whose first or last records could not be read, and why. */
  readonly unreadable?: ReadonlyMap<string, Error>;
  size(path: string): number;
  pieces(path: string): AsyncIterable<Uint8Array>;
  /** Announces files that will be read soon. It does not wait for them. */
  prefetch?(paths: readonly string[]): Promise<void>;
}

/** The file system interface for a backup directory. */
export interface BackupDisk extends Files, ReadableDisk {
  /** The file must exist. */
  append(path: string, bytes: Uint8Array): Promise<void>;
  /** Undefined if another process holds the lock. Throws DataDirectoryError. */
  tryLock(directory: string): { release(): void } | undefined;
}

export const SYSTEM_BACKUP_DISK: BackupDisk = {
  ...SYSTEM_FILES,
  read(path) {
    regularSize(path);
    return readFileSync(path);
  },
  // Only a new file is known not to be a link.
  overwrite: (path, blocks) => writeFileSync(path, Buffer.concat([...blocks]), { flag: "wx", mode: 0o600 }),
  removeInBackground: (path) => removeTree(path),
  size: (path) => statSync(path).size,
  async *pieces(path) {
    if (regularSize(path) > SMALL_BYTES) yield* createReadStream(path, { highWaterMark: SMALL_BYTES });
    else yield await setImmediate(readFileSync(path));
  },
  append: (path, bytes) =>
    appendFile(path, bytes, { flag: constants.O_WRONLY | constants.O_APPEND | constants.O_NOFOLLOW }),
  tryLock: (directory) => KernelLock.take(directory),
};

/** Throws for a pipe or a device, whose content might never end. */
function regularSize(path: string): number {
  const stats = statSync(path);
  if (stats.isFile()) return stats.size;
  throw Object.assign(new Error(`'${path}' is not a regular file`), {
    code: stats.isDirectory() ? "EISDIR" : "EINVAL",
  });
}
