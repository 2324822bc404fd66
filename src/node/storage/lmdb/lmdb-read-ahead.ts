import type { FirstRows } from "../disk.ts";
import { withTrees } from "./lmdb-check.ts";
import { readFirstPages } from "./lmdb-trees.ts";

/**
 * Brings the pages of a range's first rows into the system's cache, and returns their number. A state is mapped without
 * read-ahead, so LMDB would wait for the disk once for each page that has left the cache, as those of old changes often
 * have. Nothing may commit to the environment meanwhile.
 */
export function readAhead(directory: string, rows: FirstRows): number {
  try {
    return withTrees(directory, (file, [, main]) => readFirstPages(file, main, rows));
  } catch {
    // Read-ahead is only an optimization. The subsequent reads report any errors.
    return 0;
  }
}
