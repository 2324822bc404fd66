import { closeSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../../src/core/base/assert.ts";
import { withTrees } from "../../../src/node/storage/lmdb/lmdb-check.ts";
import { checkFreeTree } from "../../../src/node/storage/lmdb/lmdb-trees.ts";

/** The entries that replace a record of free pages, given a page that is in use. The first entry is the number of the others. */
export const WRONG_LISTS = {
  "free and in use": (used: number) => [1, used],
  "free twice": (used: number) => [2, used, used],
  "beyond the file": (used: number) => [2, -(2 ** 40), used],
  "too long": () => [2 ** 20],
};

/** Overwrites the newest record of free pages of an environment. A `shift` of -8 hits the key of a short record. */
export function rewriteFreeList(directory: string, entriesOf: (used: number) => number[], shift = 0): void {
  const [used, offset] = withTrees(
    directory,
    (file, [free, main]) =>
      [
        present(main.root, "there are tables"),
        present(checkFreeTree(file, free).records.at(-1), "a commit has freed pages").offset,
      ] as const,
  );
  const entries = BigInt64Array.from(entriesOf(used), BigInt);
  const file = openSync(join(directory, "data.mdb"), "r+");
  writeSync(file, entries, 0, entries.byteLength, offset + shift);
  closeSync(file);
}
