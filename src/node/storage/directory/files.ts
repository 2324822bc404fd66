import * as fs from "node:fs";
import { open, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { closing, DESCRIPTORS } from "../../../system/files/descriptors.ts";
import { diskSpace } from "../../../system/io/disk-space.ts";
import type { Files, SectorFile } from "../disk.ts";
import { isOutOfSpace } from "./data-directory-error.ts";

/** A disk that cannot fit a file of this size counts as full. */
const PROBE_BYTES = 256 * 1024;
const PROBE_FILE = "room-probe";
/** The probe is skipped if at least this much space is free. */
export const AMPLE_BYTES = 64 * 1024 * 1024;

const { O_CREAT, O_DSYNC, O_RDONLY, O_WRONLY } = fs.constants;

/** The real file system. New files are accessible only to their owner. */
export const SYSTEM_FILES: Files = {
  exists(path) {
    try {
      return fs.statSync(path, { throwIfNoEntry: false }) !== undefined;
    } catch (error) {
      // A file in an inaccessible directory must not count as lost, or the node would replace it.
      if ((error as NodeJS.ErrnoException).code === "EACCES") throw error;
      return false;
    }
  },
  isDirectory: (path) => fs.statSync(path).isDirectory(),
  list: (path) => fs.readdirSync(path),
  makeDirectory: (path) => fs.mkdirSync(path, { mode: 0o700 }),
  rename: (from, to) => fs.renameSync(from, to),
  remove: (path) => fs.rmSync(path, { recursive: true, force: true }),
  removeInBackground: (path) => rm(path, { recursive: true, force: true }),
  // If a directory is accessed through its descriptor, its apparent parent is not on a disk.
  sync: (path) => (path === DESCRIPTORS ? undefined : withFile(path, O_RDONLY, fs.fsyncSync)),
  syncInBackground,
  read: (path) => fs.readFileSync(path),
  overwrite: (path, blocks) =>
    withFile(path, O_WRONLY | O_CREAT, (file) => {
      for (const block of blocks) fs.writeFileSync(file, block);
    }),
  openSectors: (path, { unsafeNoSync }) =>
    sectorFile(fs.openSync(path, O_WRONLY | (unsafeNoSync ? 0 : O_DSYNC))),
  freeBytes,
  isFull,
};

function withFile(path: string, flags: number, use: (file: number) => void): void {
  using file = closing(fs.openSync(path, flags, 0o600));
  use(file.fd);
}

function sectorFile(file: number): SectorFile {
  return {
    write: (bytes, offset, done) =>
      fs.write(file, bytes, 0, bytes.length, offset, (error, written) => {
        if (error !== null) done(error);
        else if (written < bytes.length) done(new Error(`short write: ${written} of ${bytes.length} bytes`));
        else done();
      }),
    close: () => fs.closeSync(file),
  };
}

/** Falls back to the parent, because a node must keep running if its directory is deleted or locked under it. */
function freeBytes(path: string): number {
  try {
    return diskSpace(path).freeBytes;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if ((code !== "ENOENT" && code !== "EACCES") || dirname(path) === path) throw error;
    return freeBytes(dirname(path));
  }
}

/** Tries a write, because some users may write to a disk that reports no space. */
function isFull(path: string): boolean {
  const probe = join(path, PROBE_FILE);
  try {
    if (freeBytes(path) >= AMPLE_BYTES) return false;
    try {
      fs.writeFileSync(probe, new Uint8Array(PROBE_BYTES));
    } finally {
      fs.rmSync(probe, { force: true });
    }
    return false;
  } catch (error) {
    return isOutOfSpace(error);
  }
}

async function syncInBackground(path: string): Promise<void> {
  await using file = await open(path, "r");
  await file.sync();
}

/** The statfs(2) types of btrfs, ZFS and bcachefs. */
const COPY_ON_WRITE_TYPES = [0x9123683e, 0x2fc12fc1, 0xca451a4e];

/** Whether the file system needs free space even to overwrite data. Throws the system's error. */
export function isCopyOnWrite(path: string): boolean {
  return COPY_ON_WRITE_TYPES.includes(fs.statfsSync(path).type >>> 0);
}
