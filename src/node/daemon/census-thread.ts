import { once } from "node:events";
import { closeSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { VERSION } from "../../core/base/version.ts";
import { WORKER_LIMITS } from "../../system/io/worker-limits.ts";
import { DataDirectoryError } from "../storage/directory/data-directory-error.ts";
import { findDamage, type OpenTrees, openTrees } from "../storage/lmdb/lmdb-check.ts";

const WORKER = new URL("./census-worker.js", import.meta.url);
/** Walking a file of this size delays the node less than starting a thread. */
const SMALL_FILE_BYTES = 2 ** 20;

/**
 * Takes the census of a file that the node has open, and says what is damaged. That takes as long as a start, so it gets a
 * thread of its own: in the state's thread it would hold up the flushes. Rejects if the census cannot be taken.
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
