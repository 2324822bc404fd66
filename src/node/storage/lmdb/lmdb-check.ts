import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { DataDirectoryError, fileSystemError, hasCode } from "../directory/data-directory-error.ts";
import { PAGE_BYTES, PAGE_HEADER_BYTES, type RowCheck } from "../disk.ts";
import { DATA_FILE } from "../format/schema.ts";
import { findTreeDamage, hasKey, readTreeRecord, type TreeFile, type TreeRecord } from "./lmdb-trees.ts";

/**
 * LMDB opens a missing or empty file as an empty database, and a damaged file can end the process by a
 * signal. So the file is checked first: the two meta pages here, all other pages by findTreeDamage. Offsets
 * are those of MDB_page and MDB_meta on 64-bit machines.
 */
const PAGE_FLAGS_OFFSET = 18;
const META_FLAG = 0x08;
const MAGIC_OFFSET = PAGE_HEADER_BYTES;
const MAGIC = 0xbeefc0de;
const VERSION_OFFSET = PAGE_HEADER_BYTES + 4;
const VERSION = 2;
const PAGE_BYTES_OFFSET = PAGE_HEADER_BYTES + 24;
const FREE_TREE_OFFSET = 48;
const MAIN_TREE_OFFSET = 96;
const LAST_PAGE_OFFSET = 144;
const TRANSACTION_OFFSET = 152;
const META_BYTES = 168;

interface LmdbMeta {
  readonly transaction: number;
  readonly lastPage: number;
  readonly trees: readonly [free: TreeRecord, main: TreeRecord];
}

/**
 * Checks the environment in `directory`: both metas, and every page that the newer one reaches. Throws
 * DataDirectoryError `missing`, `unreadable` or `damaged`.
 */
export function checkLmdbFile(directory: string, isSound?: RowCheck): void {
  const path = join(directory, DATA_FILE);
  try {
    const why = withTrees(directory, (file, trees) => findTreeDamage(file, trees, isSound));
    if (why !== undefined) throw damaged(path, why);
  } catch (error) {
    throw unreadable(path, error);
  }
}

/** Whether a small table surely lacks a key. Reads the file without LMDB, which needs space on the disk to open it. */
export function lacksKey(directory: string, table: string, key: Uint8Array): boolean {
  try {
    return withTrees(directory, (file, [, main]) => !hasKey(file, main, table, key));
  } catch {
    // The code that opens the environment reports a damaged or unreadable file.
    return false;
  }
}

function unreadable(path: string, cause: unknown): unknown {
  // The directory was complete once, so the file is lost. The usual advice to make a new node would be wrong.
  const isMissing = hasCode(cause, "ENOENT");
  return isMissing
    ? new DataDirectoryError("missing", `${path} is missing`, { cause })
    : fileSystemError(path, cause);
}

/** Gives `use` the trees of the newer meta. Throws DataDirectoryError `damaged`, and the errors of the file system. */
export function withTrees<Result>(
  directory: string,
  use: (file: TreeFile, trees: LmdbMeta["trees"]) => Result,
): Result {
  const path = join(directory, DATA_FILE);
  const file = openSync(path, "r");
  try {
    const fileBytes = fstatSync(file).size;
    if (fileBytes < 2 * PAGE_BYTES) throw damaged(path, `has ${fileBytes} bytes`);
    const [first, second] = [readMeta(path, file, 0), readMeta(path, file, 1)];
    const { transaction, lastPage, trees } = first.transaction >= second.transaction ? first : second;
    return use({ file, fileBytes, transaction, lastPage, pageBytes: PAGE_BYTES }, trees);
  } finally {
    closeSync(file);
  }
}

function readMeta(path: string, file: number, page: number): LmdbMeta {
  const bytes = new Uint8Array(META_BYTES);
  readSync(file, bytes, 0, META_BYTES, page * PAGE_BYTES);
  const view = new DataView(bytes.buffer);
  const sound =
    view.getBigUint64(0, true) === BigInt(page) &&
    view.getUint16(PAGE_FLAGS_OFFSET, true) === META_FLAG &&
    view.getUint32(MAGIC_OFFSET, true) === MAGIC &&
    view.getUint32(VERSION_OFFSET, true) === VERSION;
  if (!sound) throw damaged(path, `has no meta on page ${page}`);
  const pageBytes = view.getUint32(PAGE_BYTES_OFFSET, true);
  if (pageBytes !== PAGE_BYTES) throw damaged(path, `has pages of ${pageBytes} bytes`);
  return {
    transaction: Number(view.getBigUint64(TRANSACTION_OFFSET, true)),
    lastPage: Number(view.getBigUint64(LAST_PAGE_OFFSET, true)),
    trees: [readTreeRecord(view, FREE_TREE_OFFSET), readTreeRecord(view, MAIN_TREE_OFFSET)],
  };
}

function damaged(path: string, why: string): DataDirectoryError {
  return new DataDirectoryError("damaged", `${path} ${why}: it is damaged`);
}
