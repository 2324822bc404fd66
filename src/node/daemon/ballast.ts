// Startup has to write: it counts the start, replays the journal, and may roll back an interrupted flush. So that this works on
// a full disk, a node sets space aside in two ways.
//
// - Blocks beyond the end of the log's file. No other process can take them. They also help where deleting a file frees
//   nothing for this user, as on ext4 after root has used its reserved blocks.
// - The ballast file, which only a start releases. It is still there if the writes before a crash have used up those blocks.

import { statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import type { DiskSpace, FileSystemSpace } from "../../core/base/seams.ts";
import { diskSpace } from "../../system/io/disk-space.ts";
import { allocateAhead, allocateFile } from "../../system/io/kernel/preallocate.ts";
import { isCopyOnWrite } from "../storage/directory/files.ts";
import { DATA_FILE, LOG_DIRECTORY } from "../storage/format/schema.ts";

export const BALLAST_FILE = "ballast";
const BALLAST_BYTES_MAX = 8 * 1024 * 1024;
const DISK_PART_MAX = 1 / 64;

/** Releases half of the ballast if the disk is full. Whatever filled the disk may take that too, so the rest is for later starts. */
export function releaseBallast(directory: string): void {
  const path = join(directory, BALLAST_FILE);
  try {
    const halfBytes = Math.floor(statSync(path).size / 2);
    // btrfs frees an extent only as a whole.
    if (diskSpace(directory).freeBytes < halfBytes)
      truncateSync(path, isCopyOnWrite(directory) ? 0 : halfBytes);
  } catch {
    // The node may start without it, and opening the directory reports any real problem.
  }
}

/** Wraps a disk gauge, and sets space aside in the background whenever a measurement shows that some is missing and would fit. */
export function keepingBallast(directory: string, gauge: () => DiskSpace): () => DiskSpace {
  let hasBallast = false;
  let logEnd = Number.NEGATIVE_INFINITY;
  let work: Promise<unknown> = Promise.resolve();
  return () => {
    const disk = gauge();
    const { logDisk = disk, logFileBytes } = disk;
    const aheadBytes = Math.floor(ballastBytes(logDisk) / 2);
    // A file that has shrunk was replaced by a defragmented copy.
    if ((logFileBytes < logEnd || logFileBytes > logEnd + aheadBytes / 2) && hasRoom(logDisk)) {
      logEnd = logFileBytes;
      work = work.then(() =>
        allocateAhead(join(directory, LOG_DIRECTORY, DATA_FILE), logFileBytes, aheadBytes),
      );
    }
    if (!hasBallast && hasRoom(disk)) {
      hasBallast = true;
      work = work.then(() => allocateFile(join(directory, BALLAST_FILE), ballastBytes(disk)));
    }
    return disk;
  };
}

function ballastBytes({ totalBytes }: FileSystemSpace): number {
  return Math.min(BALLAST_BYTES_MAX, Math.floor(totalBytes * DISK_PART_MAX));
}

function hasRoom(disk: FileSystemSpace): boolean {
  return disk.freeBytes > 4 * ballastBytes(disk) && disk.freeInodes !== 0;
}
