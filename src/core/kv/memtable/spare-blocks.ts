import { FLUSH_BYTES_MAX } from "../../base/limits.ts";
import { BLOCK_BYTES_MAX } from "./packed-rows.ts";

// Blocks of changes live for seconds, so only a full collection would free them, and their size would trigger one every
// few seconds. A busy node therefore reuses its blocks.

/** Enough for the next generation, and for the copy of a flush. */
const SPARE_BLOCKS_MAX = (2 * FLUSH_BYTES_MAX) / BLOCK_BYTES_MAX;

/** Held weakly, so that the next full GC frees the memory once the load subsides. */
let spare = new WeakRef<Uint8Array[]>([]);

/** Returns a BLOCK_BYTES_MAX block with its own buffer. The content is uninitialized. */
export function takeBlock(): Uint8Array {
  return spare.deref()?.pop() ?? new Uint8Array(BLOCK_BYTES_MAX);
}

/** Saves full-sized blocks for reuse by `takeBlock`. No references to their memory may remain. */
export function releaseBlocks(blocks: readonly Uint8Array[]): void {
  const kept = spare.deref() ?? [];
  for (const block of blocks)
    if (block.length === BLOCK_BYTES_MAX && kept.length < SPARE_BLOCKS_MAX) kept.push(block);
  spare = new WeakRef(kept);
}
