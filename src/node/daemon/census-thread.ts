import { once } from "node:events";
import { closeSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { VERSION } from "../../core/base/version.ts";
import { WORKER_LIMITS } from "../../system/io/worker-limits.ts";
import { DataDirectoryError } from "../storage/directory/data-directory-error.ts";
import { findDamage, type OpenTrees, openTrees } from "../storage/lmdb/lmdb-check.ts";

const WORKER = new URL("./census-worker.js", import.meta.url);
/** Up to this size, scanning a file inline is faster than starting a thread. */
const SMALL_FILE_BYTES = 2 ** 20;

/**
 * Checks the pages of a file that the node has open, and reports any damage. The check takes as long as startup and would
 * delay flushes in the state thread, so it runs in its own thread. Rejects if the check cannot run.
 */
export async function findPageDamage(directory: string): Promise<string | undefined> {
  let opened: OpenTrees | undefined;
  try {
    opened = openTrees(directory);
    if (opened.file.fileBytes <= SMALL_FILE_BYTES) return findDamage(opened);
    const worker = new Worker(WORKER, {
      workerData: { version: VERSION, opened },
      resourceLimits: WORKER_LIMITS,
      execArgv: [],
    });
    const [damage] = (await once(worker, "message")) as [string | undefined];
    return damage;
  } catch (error) {
    if (error instanceof DataDirectoryError) return error.message;
    process.emitWarning(`the pages of ${directory} were not verified: ${error}`);
    throw error;
  } finally {
    if (opened !== undefined) closeSync(opened.file.file);
  }
}
