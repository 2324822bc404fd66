import { readSync } from "node:fs";
import type { PageCensus, RowCheck } from "../disk.ts";
import {
  checkFreeTree,
  checkTables,
  TreeDamage,
  type TreeFile,
  type TreeRecord,
  type ValuePlace,
} from "./lmdb-trees.ts";
import { PageSet } from "./page-set.ts";

// Every page of a file has one owner: it is a meta page, it belongs to a tree, or a record of the free tree lists it. A
// page with two owners indicates corruption, because a later commit would overwrite live data. A page without an owner
// has leaked, which only wastes space. Reads never use the free tree, so its damage leaves the rows readable.

const META_PAGES = 2;
const ENTRY_BYTES = 8;
/** A commit may allocate and free pages past the end of the file without writing them, but never this many. */
const UNWRITTEN_PAGES_MAX = 2 ** 20;

interface FreePages {
  /** The pages occupied by the free tree itself. */
  readonly ofTree: PageSet;
  readonly listed: PageSet;
}

/** Verifies every page of a file, and counts pages by owner. Throws TreeDamage if a table is damaged. */
export function takeCensus(
  file: TreeFile,
  [free, main]: readonly [TreeRecord, TreeRecord],
  isSound?: RowCheck,
): PageCensus {
  // Check the free tree first, because a running node would reuse its pages soonest.
  const found = readFreePages(file, free);
  const ofTables = checkTables(file, main, isSound);
  if (found instanceof TreeDamage) return { kind: "damaged", why: found.message };
  const { ofTree, listed } = found;
  const shared = listed.sharedWith(ofTables) ?? listed.sharedWith(ofTree);
  if (shared !== undefined)
    return { kind: "damaged", why: `lists page ${shared} as free, although it is in use` };
  const overwritten = ofTree.sharedWith(ofTables);
  if (overwritten !== undefined) throw new TreeDamage(`refers to page ${overwritten} twice`);
  const used = META_PAGES + ofTables.size + ofTree.size;
  return { kind: "sound", used, free: listed.size, leaked: file.lastPage + 1 - used - listed.size };
}

function readFreePages(file: TreeFile, tree: TreeRecord): FreePages | TreeDamage {
  const limit = Math.min(file.lastPage + 1, file.fileBytes / file.pageBytes + UNWRITTEN_PAGES_MAX);
  const listed = new PageSet(limit);
  const list = (page: number): void => {
    if (page < META_PAGES || page >= limit) throw new TreeDamage(`lists nonexistent page ${page} as free`);
    if (!listed.add(page)) throw new TreeDamage(`lists page ${page} as free twice`);
  };
  try {
    const { pages, records } = checkFreeTree(file, tree);
    checkKeys(file, records);
    for (const record of records) readRecord(file, record, list);
    return { ofTree: pages, listed };
  } catch (error) {
    if (error instanceof TreeDamage) return error;
    throw error;
  }
}

/** Records are keyed by commit number. A corrupt key makes LMDB fail, load the record twice, or skip it. */
function checkKeys({ transaction }: TreeFile, records: readonly ValuePlace[]): void {
  let before = 0;
  for (const { key } of records) {
    const commit = key.length === ENTRY_BYTES ? Number(Buffer.from(key, "latin1").readBigUInt64LE()) : 0;
    if (commit <= before || commit > transaction) throw new TreeDamage("has a free list with an invalid key");
    before = commit;
  }
}

/**
 * A record starts with its entry count. A positive entry is a page, and zero is a gap. A negative entry is the length
 * of a run of pages, and the next entry is the first page of that run.
 */
function readRecord({ file }: TreeFile, { offset, bytes }: ValuePlace, onPage: (page: number) => void): void {
  const entries = new BigInt64Array(Math.floor(bytes / ENTRY_BYTES));
  readSync(file, entries, 0, entries.byteLength, offset);
  const entry = (at: number): number => {
    if (entries[at] === undefined) throw new TreeDamage("has a list of free pages that is out of bounds");
    return Number(entries[at]);
  };
  const last = entry(0);
  entry(last);
  for (let at = 1; at <= last; at++) {
    const count = entry(at) < 0 ? -entry(at++) : Math.sign(entry(at));
    const first = entry(at);
    for (let next = 0; next < count; next++) onPage(first + next);
  }
}
