import { spawnSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { DataDirectoryError, fileSystemError, hasCode } from "./data-directory-error.ts";

/** The descriptor's number in the child process: the first one after its standard ones. */
const LENT_DESCRIPTOR = 3;

/**
 * flock(2) on a directory itself. It holds in every container that sees the directory, needs no right to
 * write there, and the kernel releases it when the process ends, in whatever way. Node cannot call flock(2).
 * The program `flock` can lock a file that this process has opened and passes to it: the lock belongs to the
 * open file, and so stays when that program has ended.
 */
export class KernelLock {
  readonly #descriptor: number;

  private constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  /** Undefined when another process holds the lock. Throws DataDirectoryError. */
  static take(directory: string): KernelLock | undefined {
    const descriptor = open(directory);
    const { error, status, stderr } = spawnSync("flock", ["-x", "-n", `${LENT_DESCRIPTOR}`], {
      stdio: ["ignore", "ignore", "pipe", descriptor],
      encoding: "utf8",
    });
    if (status === 0) return new KernelLock(descriptor);
    closeSync(descriptor);
    if (status === 1 && stderr === "") return undefined;
    throw unlockable(directory, error ?? new Error(stderr.trim()));
  }

  release(): void {
    closeSync(this.#descriptor);
  }
}

function open(directory: string): number {
  try {
    return openSync(directory, "r");
  } catch (error) {
    throw fileSystemError(directory, error);
  }
}

function unlockable(directory: string, cause: Error): DataDirectoryError {
  const isMissing = hasCode(cause, "ENOENT");
  const why = isMissing
    ? "the program 'flock' is missing: install util-linux"
    : `${cause.message}: name a directory on a local disk`;
  return new DataDirectoryError("unreadable", `${directory} cannot be locked: ${why}`, { cause });
}
