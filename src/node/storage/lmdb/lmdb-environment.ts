import type { Database, PutOptions, RangeOptions, RootDatabase } from "lmdb";
import { present } from "../../../core/base/assert.ts";
import { newCopy } from "../../../core/base/new-bytes.ts";
import { requireEngine } from "../../../system/io/lmdb-engine.ts";
import {
  type Environment,
  type EnvironmentOptions,
  type FirstRows,
  PAGE_BYTES,
  type RangeBounds,
  type ReadTransaction,
  type Row,
  type TableBytes,
} from "../disk.ts";
import type { RowOperation } from "../format/record.ts";
import { ADDED_TABLES, FORMAT_VERSION_CUT_KEYS, GROUPS_DIRECTORY, TAILS_TABLE } from "../format/schema.ts";
import { throwWithReason } from "./failed-commits.ts";
import { readAhead } from "./lmdb-read-ahead.ts";
import { groupMapBytes, mapBytes } from "./map-bytes.ts";
import { withRoomToOpen } from "./room-to-open.ts";
import { HISTORY_TABLE, headBytes, joinTail, mayHaveTail, tailKey } from "./row-tails.ts";

/*
 * The only module that opens an environment of lmdb. It relies on these facts, found by experiment with the pinned version:
 *
 * - With `overlappingSync: false` a batch's promise resolves after the fdatasync of its pages and the
 *   synchronous write of the meta page, so the batch is durable then. With the default setting a device that
 *   detaches may lose it. An environment must never change between the two.
 * - lmdb hands a batch to its thread in the next pass of the event loop, unless `eventTurnBatching` is off and
 *   a further instruction passes `txnStartThreshold`.
 * - A read without a transaction starts a timer, which wakes the process a millisecond later.
 * - `put` keeps a reference to the value until the commit, so every value must be in new memory.
 * - While a prefetch of any environment is in progress, `close` may resolve before it has closed.
 * - A failed commit may leave the environment unusable, so nothing is ever tried again.
 * - A failure in a large map crashes the process, not by an error. So files are checked before they
 *   are opened, and never made by opening them.
 */

/**
 * Computed for the first environment. All later ones use it too, because they share the same address space.
 */
let mapSize: number | undefined;
const OF_SHARD_GROUP = new RegExp(`/${GROUPS_DIRECTORY}/[0-9]+/[a-z]+-[0-9]+$`);
const TABLES_MAX = 16;
const START_AT_ONCE = { eventTurnBatching: false, txnStartThreshold: 1 };

/** A prefetch leaves one of Node's four pool threads free for the log. */
const PREFETCH_THREADS = 3;
const PREFETCH_KEYS_MAX = 1024;
/** The prefetch in progress in any environment, and the number of environments that are closing. */
let prefetching: Promise<unknown> | undefined;
let closing = 0;

/** All options that affect the file format, as recorded by `init`. Startup refuses a directory where they differ. */
export const STORAGE_OPTIONS = `lmdb 3.5; overlappingSync=false; pageSize=${PAGE_BYTES}; keys and values binary; named tables`;

/** lmdb's type definitions allow only a version here, but it also accepts options. */
const APPEND = { append: true } as PutOptions as unknown as number;

/** Without this codec, lmdb allocates memory for every row of a range. */
const POOLED_VALUES = {
  encoder: {
    encode: (value: Uint8Array) => value,
    decode: (shared: Uint8Array, length: number) => newCopy(exactView(shared, length)),
  },
};

/** Replaces lmdb's own, which makes a Buffer for each key. Every view of such a small one costs another allocation. */
const POOLED_KEYS = {
  readKey: (shared: Uint8Array, start: number, end: number) =>
    newCopy(new Uint8Array(shared.buffer, shared.byteOffset + start, end - start)),
};

/** lmdb's type definitions omit these fields. */
type Statistics = Readonly<
  Record<
    "entryCount" | "treeBranchPageCount" | "treeLeafPageCount" | "overflowPages" | "lastPageNumber",
    number
  >
>;

type Table = Database<Uint8Array, Uint8Array>;

/** lmdb's type definitions omit these options. */
interface FastReads {
  getBinaryFast(
    key: Uint8Array,
    options: { transaction: ReadTransaction | undefined },
  ): Uint8Array | undefined;
}

/** lmdb's type definitions omit this result, which says whether the row was written. */
interface SyncAppends {
  putSync(key: Uint8Array, value: Uint8Array, options: PutOptions): boolean;
}

/** An LMDB environment with its tables. Reads throw lmdb errors for the caller to interpret. */
export class LmdbEnvironment implements Environment {
  readonly options: EnvironmentOptions;
  readonly #root: RootDatabase<Uint8Array, Uint8Array>;
  readonly #tables = new Map<string, Table>();
  /** lmdb may return the same transaction for several pins. */
  readonly #pinned: ReadTransaction[] = [];
  #cutsKeys = false;

  /** Throws when the environment or a table cannot be opened. */
  constructor(options: EnvironmentOptions) {
    this.options = options;
    mapSize ??= mapBytes();
    const ownMapSize = OF_SHARD_GROUP.test(options.path) ? groupMapBytes(mapSize) : mapSize;
    this.#root = withRoomToOpen(options, ownMapSize, (path) =>
      requireEngine().open<Uint8Array, Uint8Array>({
        path,
        noSubdir: false,
        overlappingSync: false,
        ...START_AT_ONCE,
        encoding: "binary",
        keyEncoding: "binary",
        pageSize: PAGE_BYTES,
        mapSize: ownMapSize,
        maxDbs: TABLES_MAX,
        // Key reads are random, and a page fault stalls the main thread. Read-ahead made those stalls five times
        // longer. Without it, cold scans take twice as long.
        ...(options.tables.includes("keys") && { noReadAhead: true }),
        readOnly: options.mode === "read",
        ...(options.unsafeNoSync === true && { noSync: true }),
      }),
    );
    const names = options.tables.concat(options.tables.includes(HISTORY_TABLE) ? TAILS_TABLE : []);
    const missing = names.filter((name) => !this.#openTable(name, options.mode === "create"));
    // A table whose name is damaged must not be mistaken for one that an older format lacks.
    const hasUnknown = missing.length > 0 && this.#root.getKeysCount() > this.#tables.size;
    for (const name of missing) {
      const isAdded = ADDED_TABLES.has(name) || name === TAILS_TABLE;
      if (hasUnknown || !isAdded) {
        void this.#root.close();
        throw new Error(`table ${name} is missing in ${options.path}`);
      }
      if (options.mode !== "read") this.#openTable(name, true);
    }
  }

  /** False when there is no such table. */
  #openTable(name: string, create: boolean): boolean {
    const options = { name, create, encoding: "binary", keyEncoding: "binary", ...POOLED_VALUES } as const;
    const table: Table | undefined = this.#root.openDB<Uint8Array, Uint8Array>(options);
    if (table !== undefined) this.#tables.set(name, Object.assign(table, POOLED_KEYS));
    return table !== undefined;
  }

  get(table: string, key: Uint8Array, transaction?: ReadTransaction): Uint8Array | undefined {
    const shared = this.peek(table, key, transaction);
    return shared && newCopy(shared);
  }

  peek(table: string, key: Uint8Array, transaction?: ReadTransaction): Uint8Array | undefined {
    const shared = (this.#table(table) as FastReads).getBinaryFast(key, { transaction });
    const value = shared && exactView(shared);
    return value && (this.#joined(table, { key, value }, transaction) ?? value);
  }

  /**
   * Prefetches these rows into the page cache on other threads, while the caller reads them in this order. Does nothing
   * while an earlier prefetch is in progress.
   */
  prefetch(table: string, keys: readonly Uint8Array[]): void {
    if (prefetching !== undefined || closing > 0) return;
    // The calling thread handles every fourth key.
    const shares = Array.from({ length: PREFETCH_THREADS }, (_, thread) =>
      keys.filter((_, index) => index < PREFETCH_KEYS_MAX && index % (PREFETCH_THREADS + 1) === thread + 1),
    );
    prefetching = Promise.all(shares.map((share) => this.#table(table).prefetch(share))).then(() => {
      prefetching = undefined;
    });
  }

  readAhead(rows: FirstRows): void {
    readAhead(this.options.path, rows);
  }

  *range(
    table: string,
    bounds: Partial<RangeBounds>,
    transaction?: ReadTransaction,
    offset = 0,
  ): Generator<Row> {
    if (this.#lacks(table)) return;
    // Building the options with spread syntax makes a short range more than twice as slow.
    const options = { start: bounds.start, end: bounds.end, transaction, offset } as RangeOptions;
    for (const row of this.#table(table).getRange(options)) yield this.#whole(table, row, transaction);
  }

  rowUpTo(table: string, key: Uint8Array, transaction: ReadTransaction): Row | undefined {
    const [row] = this.#table(table).getRange({ start: key, reverse: true, limit: 1, transaction });
    return row && this.#whole(table, row, transaction);
  }

  *keys(table: string, bounds: RangeBounds, transaction?: ReadTransaction): Generator<Uint8Array> {
    yield* this.#table(table).getKeys({ ...bounds, ...(transaction && { transaction }) });
  }

  lastKey(table: string): Uint8Array | undefined {
    const [key] = this.#table(table).getKeys({ reverse: true, limit: 1 });
    return key;
  }

  count(table: string, bounds: Partial<RangeBounds>, transaction?: ReadTransaction): number {
    return this.#table(table).getKeysCount({ ...bounds, ...(transaction && { transaction }) });
  }

  pin(table: string, key: Uint8Array): ReadTransaction {
    // The transaction that unpinned reads use may hold an older snapshot.
    this.#root.resetReadTxn();
    const transaction = this.#root.useReadTransaction();
    // LMDB takes the snapshot only at the first read.
    this.get(table, key, transaction);
    this.#pinned.push(transaction);
    return transaction;
  }

  unpin(transaction: ReadTransaction): void {
    if (!this.#pinned.includes(transaction)) return;
    this.#pinned.splice(this.#pinned.indexOf(transaction), 1);
    transaction.done();
    this.#root.resetReadTxn();
  }

  useFormat(format: number): void {
    this.#cutsKeys = format >= FORMAT_VERSION_CUT_KEYS;
  }

  commit(operations: Iterable<RowOperation>): Promise<unknown> {
    const appends: Promise<boolean>[] = [];
    // Await the batch's promise, because the individual put promises resolve before the commit.
    const durable = this.#root.batch(() =>
      this.#write(operations, (table, key, value) => appends.push(table.put(key, value, APPEND))),
    );
    // This empty batch starts the thread now. Only the outcome of the first one matters.
    this.#root.batch(ignore).catch(ignore);
    const done = appends.length === 0 ? durable : Promise.all([durable, ...appends]).then(refuseDropped);
    return done.catch(throwWithReason);
  }

  commitNow(operations: Iterable<RowOperation>): void {
    // The callback must return nothing, because a promise makes lmdb defer the commit.
    this.#root.transactionSync(() =>
      this.#write(operations, (table, key, value) =>
        refuseDropped([(table as unknown as SyncAppends).putSync(key, value, { append: true })]),
      ),
    );
  }

  rows(table: string): number {
    return this.#lacks(table) ? 0 : this.#statistics(table).entryCount;
  }

  tableBytes(table: string): TableBytes {
    const { treeBranchPageCount, treeLeafPageCount, overflowPages } = this.#statistics(table);
    const tailBytes = table === HISTORY_TABLE && this.#hasTails() ? this.#bytesOf(TAILS_TABLE) : 0;
    return {
      branches: treeBranchPageCount * PAGE_BYTES,
      leaves: treeLeafPageCount * PAGE_BYTES,
      large: overflowPages * PAGE_BYTES + tailBytes,
    };
  }

  bytes(): number {
    let bytes = 0;
    for (const table of this.#tables.keys()) bytes += this.#bytesOf(table);
    return bytes;
  }

  fileBytes(): number {
    return ((this.#root.getStats() as Statistics).lastPageNumber + 1) * PAGE_BYTES;
  }

  async close(): Promise<void> {
    for (const transaction of this.#pinned.splice(0)) transaction.done();
    closing++;
    try {
      if (prefetching !== undefined) await prefetching;
      await this.#root.close();
    } finally {
      closing--;
    }
    // lmdb caches every database it has opened by directory name, which retains its memory.
    const own = new Set<unknown>([this.#root, ...this.#tables.values()]);
    const { allDbs } = requireEngine();
    for (const [name, database] of allDbs) if (own.has(database)) allDbs.delete(name);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #write(
    operations: Iterable<RowOperation>,
    append: (table: Table, key: Uint8Array, value: Uint8Array) => void,
  ): void {
    for (const operation of operations) {
      const { table, key, isLast } = operation;
      const value = this.#hasTails() ? this.#writeTail(operation) : operation.value;
      if (value === undefined) this.#table(table).remove(key);
      else if (isLast === true) append(this.#table(table), key, value);
      else this.#table(table).put(key, value);
    }
  }

  /** Writes or removes the row's tail, and returns its head. */
  #writeTail({ table, key: rowKey, value, isLast }: RowOperation): Uint8Array | undefined {
    const key = tailKey(table, rowKey);
    if (key === undefined) return value;
    const mayCut = value !== undefined && (this.#cutsKeys || table === HISTORY_TABLE);
    const bytes = mayCut ? headBytes(value.length) : undefined;
    if (value === undefined || bytes === undefined || bytes === value.length) {
      if (isLast !== true) this.#table(TAILS_TABLE).remove(key);
      return value;
    }
    // Not appended: startup does not verify tail keys, and a damaged one must not fail every later commit.
    this.#table(TAILS_TABLE).put(key, value.subarray(bytes));
    return value.subarray(0, bytes);
  }

  #whole(table: string, row: Row, transaction: ReadTransaction | undefined): Row {
    const joined = this.#joined(table, row, transaction);
    return joined === undefined ? row : { key: row.key, value: newCopy(joined) };
  }

  /** Undefined if the stored value cannot be a head. */
  #joined(table: string, row: Row, transaction: ReadTransaction | undefined): Uint8Array | undefined {
    const key = mayHaveTail(row.value) && this.#hasTails() ? tailKey(table, row.key) : undefined;
    return key && joinTail(row.value, () => this.peek(TAILS_TABLE, key, transaction));
  }

  /** An older state opened read-only lacks the newer tables. */
  #lacks(table: string): boolean {
    return ADDED_TABLES.has(table) && !this.#tables.has(table);
  }

  #hasTails(): boolean {
    return this.#tables.has(TAILS_TABLE);
  }

  #bytesOf(table: string): number {
    const { treeBranchPageCount, treeLeafPageCount, overflowPages } = this.#statistics(table);
    return (treeBranchPageCount + treeLeafPageCount + overflowPages) * PAGE_BYTES;
  }

  #statistics(table: string): Statistics {
    return this.#table(table).getStats() as Statistics;
  }

  #table(name: string): Table {
    return present(this.#tables.get(name), "a table is opened with its environment");
  }
}

function refuseDropped(written: readonly boolean[]): void {
  if (written.includes(false))
    throw new Error("a row could not be appended, because the keys of its table are out of order");
}

/** lmdb returns a longer array whose `length` it has overridden. */
function exactView(shared: Uint8Array, length = shared.length): Uint8Array {
  return new Uint8Array(shared.buffer, shared.byteOffset, length);
}

function ignore(): void {}

/**
 * Creates an environment with empty tables and opens it. Syncing is skipped, because each table would need its own
 * sync. The files become durable with the first commit.
 */
export async function createEnvironment(path: string, tables: readonly string[]): Promise<LmdbEnvironment> {
  const made = new LmdbEnvironment({ path, tables, mode: "create", unsafeNoSync: true });
  await made.close();
  return new LmdbEnvironment({ path, tables, mode: "write" });
}
