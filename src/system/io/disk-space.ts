import { createHash } from "node:crypto";
import { closeSync, existsSync, openSync, readdirSync, readFileSync, statfsSync, statSync } from "node:fs";
import type { MetricEntry } from "../../core/base/metrics.ts";
import type { DiskSpace, FileSystemSpace } from "../../core/base/seams.ts";

/** Space available to this process on a directory's file system. */
export function diskSpace(directory: string): FileSystemSpace {
  // Blocks are counted in fragments. `bsize` is the preferred I/O size, which is 256 times larger on some file systems,
  // but Node 26.0 reports nothing else.
  const { bavail, blocks, bsize, frsize = bsize, files, ffree } = statfsSync(directory);
  return {
    freeBytes: frsize * bavail,
    totalBytes: frsize * blocks,
    ...(files > 0 && { freeInodes: ffree }),
  };
}

/**
 * Returns a function that measures the disks of a data directory, whose subdirectories may be links or mount points. They are
 * listed only once, because a listing can block while a disk is stalled.
 */
export function diskGauge(dataDirectory: string): () => DiskSpace {
  const { dev } = statSync(dataDirectory);
  const elsewhere = directoriesOf(dataDirectory)
    .map((name) => `${dataDirectory}/${name}`)
    .filter((path) => (statSync(path, { throwIfNoEntry: false })?.dev ?? dev) !== dev);
  const log = `${dataDirectory}/log`;
  return () => {
    // A state's directory is removed when the state is defragmented or replaced.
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

function directoriesOf(dataDirectory: string): readonly string[] {
  return readdirSync(dataDirectory).filter((name) => /^(?:log|groups|state-\d+)$/.test(name));
}

/** The id of a data directory's disk, and those of any subdirectories on other disks. */
export function diskIdMetrics(dataDirectory: string): readonly MetricEntry[] {
  const own = diskIdOf(dataDirectory);
  const directories = directoriesOf(dataDirectory).map(
    (name): MetricEntry => [`disk_id_${name}`, diskIdOf(`${dataDirectory}/${name}`)],
  );
  return [["disk_id_data", own], ...directories.filter(([, id]) => id !== own)];
}

/**
 * An id shared by directories that use the same free space, even across containers. It is stable until the next reboot, and 0
 * if unavailable.
 */
export function diskIdOf(directory: string): number {
  try {
    const boot = readFileSync("/proc/sys/kernel/random/boot_id", "utf8");
    return createHash("sha256")
      .update(`${boot} ${deviceOf(directory)}`)
      .digest()
      .readUIntBE(0, 6);
  } catch {
    return 0;
  }
}

/** stat(2) reports a separate device for each btrfs subvolume and ZFS dataset, so this uses the mount. */
function deviceOf(directory: string): string {
  const file = openSync(directory, "r");
  try {
    const id = /^mnt_id:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${file}`, "utf8"))?.[1];
    const mounts = readFileSync("/proc/self/mountinfo", "utf8").split("\n");
    const mount = mounts.find((line) => line.startsWith(`${id} `)) ?? "";
    return / - (zfs [^/ ]+)/.exec(mount)?.[1] ?? mount.split(" ")[2] ?? `${statSync(directory).dev}`;
  } finally {
    closeSync(file);
  }
}

function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
}
