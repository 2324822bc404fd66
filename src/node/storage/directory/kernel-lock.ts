import { closeSync, openSync } from "node:fs";
import { tryLock } from "../../../system/io/kernel/file-lock.ts";
import { DataDirectoryError, fileSystemError } from "./data-directory-error.ts";

/**
 * flock(2) on a directory itself. It works across containers, needs no write permission, and is released by the kernel
 * however the process exits.
 */
export class KernelLock {
  readonly #descriptor: number;

  private constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  /** Undefined when another process holds the lock. Throws DataDirectoryError. */
  static take(directory: string): KernelLock | undefined {
    const descriptor = open(directory);
    try {
      if (tryLock(descriptor)) return new KernelLock(descriptor);
    } catch (cause) {
      closeSync(descriptor);
      throw unlockable(directory, cause as Error);
    }
    closeSync(descriptor);
    return undefined;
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
  return new DataDirectoryError("unreadable", `${directory} cannot be locked: ${cause.message}`, { cause });
}
