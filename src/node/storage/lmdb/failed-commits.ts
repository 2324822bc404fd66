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

/** Whether work failed for lack of space, or at a resource limit. If so, handles both promises of the commit. */
export function failedForSpace(isFull: boolean, error: unknown): boolean {
  if (!isOutOfSpace(error) && !isFull && machineLimitOf(error) === undefined) return false;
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
