import type { Database } from "lmdb";
import { PAGE_BYTES } from "../disk.ts";

// Workarounds for bugs in the published lmdb binary, described in `scripts/engine/free-pages.patch`. The patched engine
// uses none of this. They make a failure rare, but they do not prevent it: records of free pages cannot be merged under
// a pinned reader, so one flush that frees about 200 MB still makes their tree too large.

/** The free tree gains a third level at about 220 leaves. */
const FREE_LEAVES_GROWTH_MAX = 8;
/** Few runs of free pages have exactly this length. */
const ODD_ROW_BYTES = 250.5 * PAGE_BYTES;
/** Shorter than the key of any row. */
const ODD_ROW_KEY = new Uint8Array(1);

/** lmdb's type definitions omit this field. */
interface Statistics {
  readonly free: { readonly treeLeafPageCount: number };
}

/** Per-environment workarounds. */
export class Workarounds {
  /** Reload the free list in each transaction, because lmdb can write a cached list to the wrong location. */
  readonly options = { maxFreeSpaceToRetain: 0 };
  /** The free tree's minimum leaf count since its records were last merged. */
  #freeLeavesMin = Number.POSITIVE_INFINITY;

  /**
   * Call at the start of each commit, with any table. lmdb can damage the free tree when that gains or loses its third
   * level, so this keeps the tree small. It puts and removes a row of an odd length. To allocate that row, lmdb loads
   * the newest free page records, and the commit merges them into a few long ones.
   */
  mergeFreeRecords(table: Database<Uint8Array, Uint8Array>): void {
    const leaves = (table.getStats() as Statistics).free.treeLeafPageCount;
    this.#freeLeavesMin = Math.min(this.#freeLeavesMin, leaves);
    if (leaves < this.#freeLeavesMin + FREE_LEAVES_GROWTH_MAX) return;
    this.#freeLeavesMin = Number.POSITIVE_INFINITY;
    table.put(ODD_ROW_KEY, new Uint8Array(ODD_ROW_BYTES));
    table.remove(ODD_ROW_KEY);
  }
}
