import type { RowOperation } from "./format/record.ts";
import type { Sizes } from "./sizes.ts";

// The disk interface under the storage layer. `lmdb/system-disk.ts` implements it, and so does the simulator.

export const PAGE_BYTES = 4096;
/** A row stored in overflow pages loses this many bytes to the page header. */
export const PAGE_HEADER_BYTES = 24;

/**
 * Files and directories. A power failure may undo any write until its file is synced, and any new, changed or removed
 * name until its directory is. Throws `node:fs` errors.
 */
export interface Files {
  exists(path: string): boolean;
  isDirectory(path: string): boolean;
  /** Lists a directory. */
  list(path: string): string[];
  /** Its parent must exist. */
  makeDirectory(path: string): void;
  rename(from: string, to: string): void;
  /** Deletes a file or directory recursively. Succeeds if the path does not exist. */
  remove(path: string): void;
  removeInBackground(path: string): Promise<void>;
  /** Syncs a file's contents or a directory's entries to disk. */
  sync(path: string): void;
  syncInBackground(path: string): Promise<void>;
  read(path: string): Uint8Array;
  /** Writes the blocks from offset 0, creating the file if needed. Overwriting requires no additional space. */
  overwrite(path: string, blocks: Iterable<Uint8Array>): void;
  /** Opens an existing file. */
  openSectors(path: string, options: Pick<EnvironmentOptions, "unsafeNoSync">): SectorFile;
  freeBytes(path: string): number;
  /** Whether the directory's disk is too full for even a small file. */
  isFull(path: string): boolean;
}

/** A file that is overwritten in place. A power failure leaves each sector of a write either old or new. */
export interface SectorFile {
  /** `done` runs when the bytes are durable, or the write has failed. They must not change until then. */
  write(bytes: Uint8Array, offset: number, done: (error?: Error) => void): void;
  close(): void;
}

export interface EnvironmentOptions {
  /** The directory of the environment. */
  readonly path: string;
  readonly tables: readonly string[];
  /** `create` only for a new environment: a missing file must never become an empty database. */
  readonly mode: "create" | "write" | "read";
  /** Disables syncing. Use only for data that nothing depends on yet, and for data loss tests. */
  readonly unsafeNoSync?: boolean;
}

export interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface RangeBounds {
  readonly start: Uint8Array;
  /** Exclusive. */
  readonly end: Uint8Array;
}

export interface TableBytes {
  readonly branches: number;
  /** The size of the pages that hold rows or point to large ones. */
  readonly leaves: number;
  /** The size of the overflow pages. */
  readonly large: number;
}

/** The first rows of a range, limited to `pagesMax` pages. */
export interface FirstRows extends RangeBounds {
  readonly table: string;
  readonly pagesMax: number;
}

/** Whether a row is intact. */
export type RowCheck = (key: Uint8Array, value: Uint8Array) => boolean;

/** The pages of a file whose tables are intact. Leaked pages are neither in use nor free, and only waste space. */
export type PageCensus =
  | { readonly kind: "sound"; readonly used: number; readonly free: number; readonly leaked: number }
  /** The free list is corrupt, so a commit could overwrite rows. `why` is a sentence fragment describing the file. */
  | { readonly kind: "damaged"; readonly why: string };

/** An environment as of one commit. */
export interface ReadTransaction {
  done(): void;
}

/**
 * Tables of rows in key order, with atomic commits. It has no checksums: a read may return damaged rows, miss intact
 * ones, or throw. A read without a transaction sees the latest commit, perhaps before that is durable.
 */
export interface Environment extends AsyncDisposable {
  readonly options: EnvironmentOptions;
  /** Returns a copy of the value. */
  get(table: string, key: Uint8Array, transaction?: ReadTransaction): Uint8Array | undefined;
  /** Like `get`, but the buffer is valid only until the next read from any environment. */
  peek(table: string, key: Uint8Array, transaction?: ReadTransaction): Uint8Array | undefined;
  /** Rows in [start, end), ascending, each in new memory. Consume them before the next callback. It skips the first `offset`. */
  range(
    table: string,
    bounds: Partial<RangeBounds>,
    transaction?: ReadTransaction,
    offset?: number,
  ): Generator<Row>;
  /** Like `range`, but returns only the keys. */
  keys(table: string, bounds: RangeBounds, transaction?: ReadTransaction): Generator<Uint8Array>;
  /** The row with `key`, or else the row just before the position where the search ends. */
  rowUpTo(table: string, key: Uint8Array, transaction: ReadTransaction): Row | undefined;
  /** The highest key of the table; undefined when it is empty. */
  lastKey(table: string): Uint8Array | undefined;
  /** Counts the rows in [start, end) by scanning them. */
  count(table: string, bounds: Partial<RangeBounds>, transaction?: ReadTransaction): number;
  /** The table's row count, obtained without a scan. */
  rows(table: string): number;
  /**
   * Begins a transaction at the latest commit, by reading any one row. The pages that later commits free cannot be
   * reused until `unpin` or `close` ends it.
   */
  pin(table: string, key: Uint8Array): ReadTransaction;
  /** Does nothing after `close`. */
  unpin(transaction: ReadTransaction): void;
  /** Allows later commits to use this format where it saves space. The default is the oldest writable format. */
  useFormat?(format: number): void;
  /** Starts one atomic commit. Resolves when it is durable. After a rejection the environment must not be used. */
  commit(operations: Iterable<RowOperation>): Promise<unknown>;
  /** Like `commit`, but blocks the thread until the commit is durable, and throws when it fails. */
  commitNow(operations: Iterable<RowOperation>): void;
  /** A hint that the caller will read these rows in this order. */
  prefetch?(table: string, keys: readonly Uint8Array[]): void;
  /** A prefetch hint for the first rows of a range. It blocks the thread, and nothing may commit meanwhile. */
  readAhead?(rows: FirstRows): void;
  /** The size of a table's pages, by page type. */
  tableBytes(table: string): TableBytes;
  /** The total size of the pages used by tables. */
  bytes(): number;
  /** The file size, which never decreases. */
  fileBytes(): number;
  close(): Promise<void>;
}

export interface Lock extends AsyncDisposable {
  release(): Promise<void>;
}

/** The file system and database operations that the storage layer depends on. */
export interface Disk extends Files {
  readonly sizes: Sizes;
  /** Takes an exclusive lock. Only a `written` lock records its holder in a file. Rejects with DataDirectoryError. */
  lock(directory: string, kind: "written" | "unwritten"): Promise<Lock>;
  /** Creates an environment with empty tables, and opens it. It becomes durable with the first commit. */
  createEnvironment(path: string, tables: readonly string[]): Promise<Environment>;
  /**
   * Call before opening an environment, because a corrupt one may crash the process. `isSound` is called for rows
   * stored inline. Throws DataDirectoryError `missing`, `unreadable` or `damaged`. Do not write to the environment if
   * the result is `damaged`. A disk without pages returns nothing.
   */
  checkEnvironment(path: string, isSound?: RowCheck): PageCensus | undefined;
  /** Throws when the environment or one of its tables cannot be opened. */
  openEnvironment(options: EnvironmentOptions): Environment;
  /**
   * Renames the files of an open environment to those of another, which is open too. Both stay usable. A power failure
   * may undo that until `to` is synced. Call the result once the other is closed: it frees the space in the background.
   */
  moveEnvironment(from: string, to: string): Promise<() => Promise<void>>;
  /** Whether a small table of a closed environment definitely lacks a key. Works on a full disk. */
  lacksKey(path: string, table: string, key: Uint8Array): boolean;
}
