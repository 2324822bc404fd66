import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PAGE_BYTES } from "../../../src/node/storage/disk.ts";
import { DATA_FILE } from "../../../src/node/storage/format/schema.ts";
import { withTrees } from "../../../src/node/storage/lmdb/lmdb-check.ts";
import { readTreeRecord } from "../../../src/node/storage/lmdb/lmdb-trees.ts";

// `src/node/storage/lmdb/lmdb-trees.ts` names the offsets that are used here.

/** Counts the pages of an environment that are free twice or free and in use, and those that are neither free nor in use. */
export function pageCensus(directory: string): { claimedTwice: number; lost: number } {
  const path = join(directory, DATA_FILE);
  const [treeFile, trees] = withTrees(directory, (...found) => found);
  const bytes = readFileSync(path);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const numberAt = (offset: number) => Number(view.getBigInt64(offset, true));
  const claims = new Array<number>(treeFile.lastPage + 1).fill(0).fill(1, 0, 2);
  const claim = (first: number, count: number) => {
    for (let page = first; page < first + count; page++) claims[page] = (claims[page] ?? 1) + 1;
  };
  /** A list has its length first. A negative entry is the length of a run, which begins at the next entry. */
  const claimFree = (list: number) => {
    for (let at = 1; at <= numberAt(list); at++) {
      const entry = numberAt(list + 8 * at);
      if (entry < 0) claim(numberAt(list + 8 * ++at), -entry);
      else if (entry > 0) claim(entry, 1);
    }
  };
  const visit = (page: number | undefined, onValue?: (offset: number) => void) => {
    if (page === undefined) return;
    claim(page, 1);
    const start = page * PAGE_BYTES;
    for (let slot = 0; slot < view.getUint16(start + 20, true); slot += 2) {
      const node = start + 24 + view.getUint16(start + 24 + slot, true);
      if (view.getUint16(start + 18, true) === 1) visit(view.getUint32(node, true), onValue);
      else visitRow(node, onValue);
    }
  };
  const visitRow = (node: number, onValue?: (offset: number) => void) => {
    const flags = view.getUint16(node + 4, true);
    const value = node + 8 + view.getUint16(node + 6, true);
    if (flags === 2) return visit(readTreeRecord(view, value).root);
    if (flags === 0) return onValue?.(value);
    const first = numberAt(value);
    claim(first, view.getUint32(first * PAGE_BYTES + 20, true));
    onValue?.(first * PAGE_BYTES + 24);
  };
  visit(trees[0].root, claimFree);
  visit(trees[1].root);
  return {
    claimedTwice: claims.filter((count) => count > 1).length,
    lost: claims.filter((count) => count === 0).length,
  };
}
