import { dirname } from "node:path";
import { machineLimitOf } from "../../../core/base/machine-limit.ts";
import type { Fatal } from "../../../core/base/seams.ts";
import { isOutOfSpace, unwritable } from "../directory/data-directory-error.ts";
import type { Environment } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";

export const COMMIT_FAILED = "a commit failed";

/** Terminates the process after a failed commit, which is never retried. Handles both promises of that commit first. */
export function failStop(what: string, fatal: Fatal, error: unknown): never {
  commitErrorOf(error)?.catch(() => undefined);
  return fatal(`${what}: ${COMMIT_FAILED}: ${error instanceof Error ? error.message : String(error)}`, error);
}

const DIRECTORY_FAULTS: Readonly<Record<string, string>> = {
  ENOENT: "is missing; move it back, or create an empty directory with the same owner",
  EACCES: "is not writable; restore its owner and permissions",
};

/**
 * Why a data directory can take no new subdirectory, and the fix. The node must not exit for that, because its open files may be
 * the last copy of the data.
 */
export function directoryFaultOf(error: unknown): string | undefined {
  const {
    code = "",
    syscall,
    path = "",
  }: Partial<NodeJS.ErrnoException> = error instanceof Error ? error : {};
  const fault = syscall === "mkdir" ? DIRECTORY_FAULTS[code] : undefined;
  return fault && `${dirname(path)} ${fault}`;
}

/** What prevented a new file, other than a full disk. */
export function obstacleOf(error: unknown): string | undefined {
  return directoryFaultOf(error) ?? machineLimitOf(error);
}

/** Whether work failed for lack of space, or at an obstacle. If so, handles both promises of the commit. */
export function failedForSpace(isFull: boolean, error: unknown): boolean {
  if (!isOutOfSpace(error) && !isFull && obstacleOf(error) === undefined) return false;
  commitErrorOf(error)?.catch(() => undefined);
  return true;
}

/**
 * Commits to an environment under construction in `path`, which nothing depends on yet. Rejects with DataDirectoryError
 * `unreadable`.
 */
export async function commitNew(
  environment: Pick<Environment, "commit">,
  path: string,
  operations: readonly RowOperation[],
): Promise<void> {
  try {
    await environment.commit(operations);
  } catch (error) {
    // LMDB reports the cause later, through a second promise.
    const cause: unknown = (await commitErrorOf(error)?.catch((reason: unknown) => reason)) ?? error;
    throw unwritable(path, cause);
  }
}

/** Rethrows a commit error, with LMDB's reason if available. It does not wait, because the process must exit immediately. */
export async function throwWithReason(error: unknown): Promise<never> {
  const reason = await Promise.race([commitErrorOf(error), undefined]).catch((cause: unknown) => cause);
  throw reason ?? error;
}

function commitErrorOf(error: unknown): Promise<unknown> | undefined {
  const isOfCommit = error instanceof Error && "commitError" in error;
  return isOfCommit && error.commitError instanceof Promise ? error.commitError : undefined;
}
