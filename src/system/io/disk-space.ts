import { spawnSync } from "node:child_process";
import { readdirSync, statfsSync, statSync } from "node:fs";
import type { DiskSpace } from "../../core/base/seams.ts";

const STAT_BLOCK_BYTES = 512;

/**
 * The free space for this process on the file system of a data directory, and the size of the directory's
 * files.
 */
export function diskSpace(dataDirectory: string): DiskSpace {
  const { bavail, blocks } = statfsSync(dataDirectory);
  const blockBytes = blockBytesOf(dataDirectory);
  const names = readdirSync(dataDirectory);
  const sizes = (pattern: RegExp): number =>
    names
      .filter((name) => pattern.test(name))
      .reduce((sum, name) => sum + sizeOf(`${dataDirectory}/${name}/data.mdb`), 0);
  return {
    freeBytes: blockBytes * bavail,
    totalBytes: blockBytes * blocks,
    logFileBytes: sizes(/^log$/),
    stateFileBytes: sizes(/^state-[0-9]+$/),
  };
}

/** What `du` says of a directory. A file that is deleted meanwhile counts for nothing. */
export function directoryBytes(path: string): number {
  try {
    const stats = statSync(path);
    const names = stats.isDirectory() ? readdirSync(path) : [];
    return names.reduce(
      (sum, name) => sum + directoryBytes(`${path}/${name}`),
      STAT_BLOCK_BYTES * stats.blocks,
    );
  } catch {
    return 0;
  }
}

const blockBytesByDirectory = new Map<string, number>();

/**
 * The size of the blocks in which a file system counts. Node reports only the preferred size of a transfer,
 * which on some network file systems is 256 times as much; `stat` reports both. Asked only once, since it
 * does not change.
 */
export function blockBytesOf(directory: string): number {
  const known = blockBytesByDirectory.get(directory);
  if (known !== undefined) return known;
  const { stdout } = spawnSync("stat", ["-f", "-c", "%S", "--", directory], { encoding: "utf8" });
  const bytes = Number(stdout) || statfsSync(directory).bsize;
  blockBytesByDirectory.set(directory, bytes);
  return bytes;
}

function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
}
