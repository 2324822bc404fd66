import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, statfsSync, statSync } from "node:fs";
import type { DiskSpace, FileSystemSpace } from "../../core/base/seams.ts";

/** The free space for this process on the file system of a directory. */
export function diskSpace(directory: string): FileSystemSpace {
  const { bavail, blocks, files, ffree } = statfsSync(directory);
  const blockBytes = blockBytesOf(directory);
  return {
    freeBytes: blockBytes * bavail,
    totalBytes: blockBytes * blocks,
    ...(files > 0 && { freeInodes: ffree }),
  };
}

/**
 * Returns a function that measures the disks of a data directory, whose folders may be links or mount points. The folders
 * are listed only once, because a listing can block while a disk is stalled.
 */
export function diskGauge(dataDirectory: string): () => DiskSpace {
  const { dev } = statSync(dataDirectory);
  const elsewhere = readdirSync(dataDirectory)
    .filter((name) => /^(?:log|groups|state-\d+)$/.test(name))
    .map((name) => `${dataDirectory}/${name}`)
    .filter((path) => (statSync(path, { throwIfNoEntry: false })?.dev ?? dev) !== dev);
  const log = `${dataDirectory}/log`;
  return () => {
    // A state's folder goes when the state is shrunk or replaced.
    const fullest = [dataDirectory, ...elsewhere.filter((path) => path !== log && existsSync(path))]
      .map(diskSpace)
      .reduce((one, other) => (other.freeBytes < one.freeBytes ? other : one));
    return {
      ...fullest,
      logFileBytes: sizeOf(`${log}/data.mdb`),
      ...(elsewhere.includes(log) && { logDisk: diskSpace(log) }),
    };
  };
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
