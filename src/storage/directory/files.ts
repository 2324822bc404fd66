import { closeSync, fsyncSync, openSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { isOutOfRoom } from "./data-directory-error.ts";

/** A disk that does not take a file of this size counts as full. */
const PROBE_BYTES = 256 * 1024;
const PROBE_FILE = "room-probe";
/** With this much room the probe is skipped. */
const ROOMY_BYTES = 64 * 1024 * 1024;

export function freeBytes(path: string): number {
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize;
}

export function isRoomy(path: string): boolean {
  return freeBytes(path) >= ROOMY_BYTES;
}

/** Tries a write, because some users may write to a disk that reports no room. */
export function isDiskFull(path: string): boolean {
  const probe = join(path, PROBE_FILE);
  try {
    if (isRoomy(path)) return false;
    try {
      writeFileSync(probe, new Uint8Array(PROBE_BYTES));
    } finally {
      rmSync(probe, { force: true });
    }
    return false;
  } catch (error) {
    return isOutOfRoom(error);
  }
}

/** Deletes a directory and its content in another thread. Succeeds when there is no such directory. */
export function removeInBackground(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true });
}

/** Syncs a file's content, or a directory's names, to disk in another thread. */
export async function syncInBackground(path: string): Promise<void> {
  const file = await open(path, "r");
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Syncs a file's or a directory's content to disk. */
export function syncPath(path: string): void {
  const file = openSync(path, "r");
  try {
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}
