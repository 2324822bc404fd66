import type { FirstRows } from "../disk.ts";
import { withTrees } from "./lmdb-check.ts";
import { readFirstPages } from "./lmdb-trees.ts";

/**
 * Prefetches the pages of a range's first rows, and returns their count. States are mapped without read-ahead, so LMDB
 * would block on each uncached page, and old changes are often uncached. Nothing may commit to the environment
 * meanwhile.
 */
export function readAhead(directory: string, rows: FirstRows): number {
  try {
    return withTrees(directory, (file, [, main]) => readFirstPages(file, main, rows));
  } catch {
    // Read-ahead is only an optimization. The subsequent reads report any errors.
    return 0;
  }
}
