// Shows each defect that lmdb.patch fixes, with nothing but the lmdb package:
//
//   node reproduce.mjs kept-list | stale-cursor | half-changed-tree
//
// On the published binary of lmdb 3.5.12 a commit fails, or the process ends by a signal. Small pages only make that happen
// sooner. The last two cases read past the end of a page, so on some heaps they succeed; valgrind shows them always.
// LMDB_PREBUILD can name another binary.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ABORT, open } from "lmdb";

const CASES = {
  // The last commit finds no older record, so it saves the list under lower keys. But it skips the unchanged records.
  "kept-list"() {
    write(keys(1500), 400);
    underReader(() => {
      write(keys(500, 3));
      for (const _ of keys(12)) write([1], 400);
    });
    // After an abort, lmdb loads the list anew, as it does after opening the file.
    table.transactionSync(() => ABORT);
    underReader(() => {
      write([0], 400);
      write([1], 100_000);
    });
  },
  // The removals give the free tree a third level, and the puts take it away.
  "stale-cursor"() {
    write(keys(73 * 18), 400);
    underReader(() => writeInBatches(keys(73 * 18), 18));
    writeInBatches(keys(73 * 18), 18, 400);
  },
  // A commit loads more records while it changes their tree. This case needs no reader.
  "half-changed-tree"() {
    write(keys(49 * 16), 900);
    writeInBatches(keys(49 * 8, 2), 8);
    writeInBatches(keys(49 * 8, 2), 8, 900);
  },
};

function keys(length, gap = 1) {
  return Array.from({ length }, (_, index) => index * gap);
}

/** In one commit, gives these keys values of this length. Without a length, it removes them. */
function write(chosen, bytes) {
  table.transactionSync(() => {
    for (const key of chosen)
      if (bytes === undefined) table.removeSync(key);
      else table.putSync(key, Buffer.alloc(bytes));
  });
}

function writeInBatches(chosen, length, bytes) {
  while (chosen.length > 0) write(chosen.splice(0, length), bytes);
}

function underReader(work) {
  const transaction = table.useReadTransaction();
  table.get(0, { transaction });
  work();
  transaction.done();
}

const name = process.argv[2];
if (!Object.hasOwn(CASES, name)) {
  console.error(`name one of these defects: ${Object.keys(CASES).join(", ")}`);
  process.exit(2);
}
const directory = mkdtempSync(join(tmpdir(), "free-pages-"));
const table = open(join(directory, "table.mdb"), {
  encoding: "binary",
  pageSize: 512,
  mapSize: 2 ** 30,
  overlappingSync: false,
  noSync: true,
  // This keeps the first defect out of the other two cases.
  ...(name !== "kept-list" && { maxFreeSpaceToRetain: 0 }),
});
rmSync(directory, { recursive: true });
CASES[name]();
console.log("all commits succeeded");
