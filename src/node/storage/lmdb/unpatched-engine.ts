import type { Database } from "lmdb";
import { PAGE_BYTES } from "../disk.ts";

// The workarounds for lmdb's published binary, whose defects `scripts/engine/free-pages.patch` describes. The patched engine
// uses none of this. They make a failure rare, but they do not prevent it: records of free pages cannot be merged under a
// pinned reader, so one flush that frees about 200 MB still makes their tree too large.

/** The free tree has a third level from about 220 leaves on. */
const FREE_LEAVES_GROWTH_MAX = 8;
/** Few runs of free pages have exactly this length. */
const ODD_ROW_BYTES = 250.5 * PAGE_BYTES;
/** Shorter than the key of any row. */
const ODD_ROW_KEY = new Uint8Array(1);

/** lmdb's type definitions omit this field. */
interface Statistics {
  readonly free: { readonly treeLeafPageCount: number };
}

/** The workarounds of one environment. */
export class Workarounds {
  /** Each transaction loads its free list again, because lmdb can save a kept list in the wrong place. */
  readonly options = { maxFreeSpaceToRetain: 0 };
  /** The fewest leaves that the free tree has had since its records were last merged. */
  #freeLeavesMin = Number.POSITIVE_INFINITY;

  /**
   * Call at the start of each commit, with any table. lmdb can damage the free tree when that gains or loses its third
   * level, so this keeps the tree small. It puts and removes a row of an odd length. In search of room for that row,
   * lmdb reads the newest records of free pages, and the commit saves them as a few long ones.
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
