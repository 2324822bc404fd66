import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { join } from "node:path";
import koffi from "koffi";
import type { Transaction } from "lmdb";
import { requireEngine } from "../../../src/system/io/lmdb-engine.ts";
import { pageCensus } from "../../framework/storage/page-census.ts";

/** A change without a value removes its key. */
export type Changes = readonly (readonly [key: number, value: Buffer | undefined])[];

const RLIMIT_FSIZE = 1;
const UNLIMITED = 2n ** 63n - 1n;
const setLimit = koffi.load(null).func("int setrlimit(int, void *)");
const limitFiles = (bytes: bigint) =>
  assert.equal(setLimit(RLIMIT_FSIZE, BigUint64Array.of(bytes, UNLIMITED)), 0);

/** An environment with lmdb's default options for free pages, and a model of what it must hold. */
export class CheckedStore {
  commits = 0;
  readonly #path: string;
  readonly #pageSize: number;
  readonly #model = new Map<number, Buffer>();
  /** Each pinned reader, with the earlier values of the keys that have changed since. The oldest is first. */
  readonly #readers: { transaction: Transaction; earlier: Map<number, Buffer | undefined> }[] = [];
  #table;

  constructor(path: string, pageSize: number) {
    this.#path = path;
    this.#pageSize = pageSize;
    this.#table = this.#open();
  }

  commit(changes: Changes) {
    this.#table.transactionSync(() => this.#write(changes));
    this.#remember(changes);
  }

  async commitInThread(changes: Changes) {
    await this.#table.batch(() => this.#write(changes));
    this.#remember(changes);
  }

  abort(changes: Changes) {
    this.#table.transactionSync(() => {
      this.#write(changes);
      return requireEngine().ABORT;
    });
  }

  /** Commits `outer` in a transaction, within which `nested` commits or aborts others. */
  commitAround(outer: Changes, nested: () => void) {
    this.#table.transactionSync(() => {
      this.#write(outer);
      this.#remember(outer);
      nested();
    });
  }

  /** Commits while the file cannot grow. If that fails, it opens the file again, as a node would after its restart. */
  async commitWithoutRoom(changes: Changes) {
    limitFiles(BigInt(statSync(join(this.#path, "data.mdb")).size));
    try {
      return this.commit(changes);
    } catch (error) {
      assert.match(String(error), /too large|Input\/output/);
    } finally {
      limitFiles(UNLIMITED);
    }
    await this.reopen();
  }

  pin() {
    this.#table.resetReadTxn();
    const transaction = this.#table.useReadTransaction();
    this.#table.get(0, { transaction });
    this.#readers.push({ transaction, earlier: new Map() });
  }

  /** Ends the oldest reader, which must still see the values of its time. */
  unpin() {
    const reader = this.#readers.shift();
    if (reader === undefined) return;
    this.#expect(reader.earlier, reader.transaction);
    reader.transaction.done();
    this.#table.resetReadTxn();
  }

  async reopen() {
    await this.close();
    this.#table = this.#open();
  }

  /** Compares all rows with the model, and takes the census of the pages. */
  async close() {
    while (this.#readers.length > 0) this.unpin();
    assert.equal(this.#table.getKeysCount(), this.#model.size);
    this.#expect(this.#model);
    await this.#table.close();
    const { claimedTwice, lost } = pageCensus(this.#path);
    assert(claimedTwice + lost === 0, `${claimedTwice} pages have two owners, and ${lost} have none`);
  }

  #open() {
    const file = { path: this.#path, pageSize: this.#pageSize, mapSize: 2 ** 33, noSubdir: false };
    return requireEngine().open<Buffer, number>({
      ...file,
      encoding: "binary",
      noSync: true,
      overlappingSync: false,
    });
  }

  #write(changes: Changes) {
    for (const [key, value] of changes)
      void (value === undefined ? this.#table.remove(key) : this.#table.put(key, value));
  }

  #remember(changes: Changes) {
    this.commits++;
    for (const [key, value] of changes) {
      for (const { earlier } of this.#readers) if (!earlier.has(key)) earlier.set(key, this.#model.get(key));
      if (value === undefined) this.#model.delete(key);
      else this.#model.set(key, value);
    }
  }

  #expect(rows: ReadonlyMap<number, Buffer | undefined>, transaction?: Transaction) {
    for (const [key, value] of rows) {
      const found = this.#table.get(key, transaction && { transaction });
      assert(value === undefined ? found === undefined : found?.equals(value), `row ${key} is wrong`);
    }
  }
}
