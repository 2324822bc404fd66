import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { equalBytes } from "../../../core/base/bytes.ts";
import { closing } from "../../../system/files/descriptors.ts";
import { DataDirectoryError, fileSystemError, hasCode } from "../directory/data-directory-error.ts";
import { PAGE_BYTES, PAGE_HEADER_BYTES, type PageCensus, type RowCheck } from "../disk.ts";
import { DATA_FILE } from "../format/schema.ts";
import { hasKey, readTreeRecord, TreeDamage, type TreeFile, type TreeRecord } from "./lmdb-trees.ts";
import { takeCensus } from "./page-census.ts";

/**
 * LMDB opens a missing or empty file as an empty database, and a damaged file can crash the process. So the file is checked first:
 * the two meta pages here, all other pages by takeCensus. Offsets are those of MDB_page and MDB_meta on 64-bit machines.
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

/** An open file, and the trees of its newer meta page. */
export interface OpenTrees {
  readonly path: string;
  readonly file: TreeFile;
  readonly trees: LmdbMeta["trees"];
}

/**
 * Verifies the environment in `directory`: both meta pages, and all pages reachable from the newer one. Throws
 * DataDirectoryError `missing`, `unreadable` or `damaged`.
 */
export function checkLmdbFile(directory: string, isSound?: RowCheck): PageCensus {
  const path = join(directory, DATA_FILE);
  try {
    return withTrees(directory, (file, trees) => takeCensus(file, trees, isSound));
  } catch (error) {
    throw error instanceof TreeDamage ? damaged(path, error.message) : unreadable(path, error);
  }
}

/** Describes any corruption in a file's tables or free list. Throws file system errors. */
export function findDamage({ path, file, trees }: OpenTrees): string | undefined {
  try {
    const census = takeCensus(file, trees);
    return census.kind === "damaged" ? `${path} ${census.why}` : undefined;
  } catch (error) {
    if (error instanceof TreeDamage) return `${path} ${error.message}`;
    throw error;
  }
}

/** Whether a small table definitely lacks a key. Reads the file without LMDB, which needs space on the disk to open it. */
export function lacksKey(directory: string, table: string, key: Uint8Array): boolean {
  try {
    return withTrees(directory, (file, [, main]) => !hasKey(file, main, table, key));
  } catch {
    // The code that opens the environment reports a damaged or unreadable file.
    return false;
  }
}

function unreadable(path: string, cause: unknown): unknown {
  // The directory was fully initialized, so the file was lost. The usual advice to create a node would be wrong.
  const isMissing = hasCode(cause, "ENOENT");
  return isMissing
    ? new DataDirectoryError("missing", `${path} is missing`, { cause })
    : fileSystemError(path, cause);
}

/** Calls `use` with the newer meta page's trees. Throws DataDirectoryError `damaged`, or a file system error. */
export function withTrees<Result>(
  directory: string,
  use: (file: TreeFile, trees: LmdbMeta["trees"]) => Result,
): Result {
  const { file, trees } = openTrees(directory);
  using _descriptor = closing(file.file);
  return use(file, trees);
}

/** The caller closes the file. Throws as `withTrees` does. */
export function openTrees(directory: string): OpenTrees {
  const path = join(directory, DATA_FILE);
  const file = openSync(path, "r");
  try {
    const metas = readMetaPages(file);
    // A commit may be in progress. It writes its pages before its meta, so the size is taken after the metas.
    const fileBytes = fstatSync(file).size;
    if (fileBytes < metas.length) throw damaged(path, `has ${fileBytes} bytes`);
    const [first, second] = [readMeta(path, metas, 0), readMeta(path, metas, 1)];
    const { transaction, lastPage, trees } = first.transaction >= second.transaction ? first : second;
    return { path, file: { file, fileBytes, transaction, lastPage, pageBytes: PAGE_BYTES }, trees };
  } catch (error) {
    closeSync(file);
    throw error;
  }
}

/** A concurrent write can tear a meta page read, so this retries until two reads match. */
function readMetaPages(file: number, before?: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(2 * PAGE_BYTES);
  readSync(file, bytes, 0, bytes.length, 0);
  return before !== undefined && equalBytes(before, bytes) ? bytes : readMetaPages(file, bytes);
}

function readMeta(path: string, metas: Uint8Array, page: number): LmdbMeta {
  const view = new DataView(metas.buffer, page * PAGE_BYTES, META_BYTES);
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
