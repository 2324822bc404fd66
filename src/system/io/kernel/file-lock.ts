import { constants } from "node:os";
import { getSystemErrorName } from "node:util";
import { libc } from "./libc.ts";

const LOCK_EX = 2;
const LOCK_NB = 4;

/**
 * Acquires an exclusive kernel lock on an open file or directory, held until the descriptor is closed. Returns false if
 * another process holds it. Throws if the file system does not support locking.
 */
export function tryLock(descriptor: number): boolean {
  const { flock, errno } = libc();
  if (flock(descriptor, LOCK_EX | LOCK_NB) === 0) return true;
  const reason = errno();
  if (reason === constants.errno.EWOULDBLOCK) return false;
  throw new Error(`flock failed with ${getSystemErrorName(-reason)}; use a directory on a local disk`);
}
