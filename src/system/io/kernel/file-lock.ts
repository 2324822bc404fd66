import { constants } from "node:os";
import { getSystemErrorName } from "node:util";
import { libc } from "./libc.ts";

const LOCK_EX = 2;
const LOCK_NB = 4;

/**
 * Takes the kernel's exclusive lock on an open file or directory, until its descriptor is closed. Returns false if another
 * process holds it. Throws if the file system has no such locks.
 */
export function tryLock(descriptor: number): boolean {
  const { flock, errno } = libc();
  if (flock(descriptor, LOCK_EX | LOCK_NB) === 0) return true;
  const reason = errno();
  if (reason === constants.errno.EWOULDBLOCK) return false;
  throw new Error(`flock failed with ${getSystemErrorName(-reason)}; use a directory on a local disk`);
}
