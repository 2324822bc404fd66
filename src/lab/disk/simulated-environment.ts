import { assert, present } from "../../core/base/assert.ts";
import { compareBytes, equalBytes } from "../../core/base/bytes.ts";
import { newCopy } from "../../core/base/new-bytes.ts";
import {
  type Environment,
  type EnvironmentOptions,
  PAGE_BYTES,
  type RangeBounds,
  type ReadTransaction,
  type Row,
  type TableBytes,
} from "../../node/storage/disk.ts";
import type { RowOperation } from "../../node/storage/format/record.ts";
import { type EnvironmentFile, indexOf, Version } from "./environment-file.ts";

/** The buffer that `peek` returns. It is reused, as lmdb's is. */
let peeked = new Uint8Array(PAGE_BYTES);

/** The disk operations that an environment needs. */
export interface EnvironmentDisk {
  /** Resolves after the simulated disk latency. */
  wait(): Promise<void>;
  /** Throws if the write fails or its process has exited. */
  beginWrite(growthBytes: number): void;
  /** Called when a commit is visible but not yet durable. */
  onUnsynced(): void;
  /** Called when a corrupt key causes an intact key's record to be misplaced. */
  onStrayWrite?(): void;
}

/** One thread's handle to an environment. */
export class SimulatedEnvironment implements Environment {
  readonly options: EnvironmentOptions;
  readonly #file: EnvironmentFile;
  readonly #disk: EnvironmentDisk;
  readonly #pins: Version[] = [];
  #committed: Promise<unknown> = Promise.resolve();
  #isOpen = true;

  constructor(options: EnvironmentOptions, file: EnvironmentFile, disk: EnvironmentDisk) {
    this.options = options;
    this.#file = file;
    this.#disk = disk;
  }

  get(table: string, key: Uint8Array, transaction?: ReadTransaction): Uint8Array | undefined {
    const value = this.peek(table, key, transaction);
    return value && newCopy(value);
  }

  peek(table: string, key: Uint8Array, transaction?: ReadTransaction): Uint8Array | undefined {
    const { rows } = this.#version(transaction).table(table);
    const row = rows[indexOf(rows, key)];
    if (row === undefined || !equalBytes(row.key, key)) return undefined;
    if (row.value.length > peeked.length) peeked = new Uint8Array(2 * row.value.length);
    peeked.set(row.value);
    return peeked.subarray(0, row.value.length);
  }

  *range(
    table: string,
    bounds: Partial<RangeBounds>,
    transaction?: ReadTransaction,
    offset = 0,
  ): Generator<Row> {
    let passed = 0;
    for (const row of this.#within(table, bounds, transaction)) if (passed++ >= offset) yield copyOf(row);
  }

  *keys(table: string, bounds: RangeBounds, transaction?: ReadTransaction): Generator<Uint8Array> {
    for (const { key } of this.#within(table, bounds, transaction)) yield newCopy(key);
  }

  rowUpTo(table: string, key: Uint8Array, transaction: ReadTransaction): Row | undefined {
    const { rows } = this.#version(transaction).table(table);
    const at = indexOf(rows, key);
    const found = rows[at];
    const row = found !== undefined && equalBytes(found.key, key) ? found : rows[at - 1];
    return row && copyOf(row);
  }

  lastKey(table: string): Uint8Array | undefined {
    return this.#version().table(table).rows.at(-1)?.key.slice();
  }

  count(table: string, bounds: Partial<RangeBounds>, transaction?: ReadTransaction): number {
    return [...this.#within(table, bounds, transaction)].length;
  }

  rows(table: string): number {
    return this.#version().table(table).rows.length;
  }

  pin(): ReadTransaction {
    const version = this.#version();
    for (const pins of [this.#pins, this.#file.pins]) pins.push(version);
    return version;
  }

  unpin(transaction: ReadTransaction): void {
    const version = this.#version(transaction);
    for (const pins of [this.#pins, this.#file.pins]) pins.splice(pins.indexOf(version), 1);
  }

  commit(operations: Iterable<RowOperation>): Promise<unknown> {
    assert(this.#isOpen, "an environment is written only while it is open");
    const taken = Array.from(operations, (operation) => ({ ...operation }));
    const durable = this.#committed.then(async () => {
      await this.#disk.wait();
      let dropped = 0;
      this.#write(taken, () => dropped++);
      this.#disk.onUnsynced();
      await this.#disk.wait();
      this.#sync();
      if (dropped > 0) refuseDropped();
    });
    this.#committed = durable.catch(() => undefined);
    return durable;
  }

  commitNow(operations: Iterable<RowOperation>): void {
    this.#write([...operations], refuseDropped);
    this.#disk.onUnsynced();
    this.#sync();
  }

  tableBytes(table: string): TableBytes {
    return this.#version().tableBytes(table);
  }

  bytes(): number {
    return this.#version().bytes;
  }

  fileBytes(): number {
    return this.#file.bytes;
  }

  async close(): Promise<void> {
    for (const version of [...this.#pins]) this.unpin(version);
    await this.#committed;
    this.#isOpen = false;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #write(operations: readonly RowOperation[], onDropped: () => void): void {
    const file = this.#file;
    const before = this.#version();
    const next = before.with(operations, onDropped);
    const bytes = file.bytesFor(next);
    this.#disk.beginWrite(bytes - file.bytes);
    file.bytes = bytes;
    file.latest = next;
    if (file.isDamaged && operations.some((one) => one.table === "keys" && before.misleads(one)))
      this.#disk.onStrayWrite?.();
  }

  #sync(): void {
    this.#disk.beginWrite(0);
    if (this.options.unsafeNoSync !== true) this.#file.sync();
  }

  *#within(
    table: string,
    { start, end }: Partial<RangeBounds>,
    transaction?: ReadTransaction,
  ): Generator<Row> {
    const { rows } = this.#version(transaction).table(table);
    for (let at = start === undefined ? 0 : indexOf(rows, start); at < rows.length; at++) {
      const row = rows[at] as Row;
      if (end !== undefined && compareBytes(row.key, end) >= 0) return;
      yield row;
    }
  }

  #version(transaction?: ReadTransaction): Version {
    assert(this.#isOpen, "an environment is used only while it is open");
    if (transaction === undefined)
      return present(this.#file.latest, "an environment is checked before it is opened");
    assert(
      transaction instanceof Version && this.#pins.includes(transaction),
      "a transaction is used before its end",
    );
    return transaction;
  }
}

function refuseDropped(): never {
  throw new Error("a row could not be appended");
}

function copyOf({ key, value }: Row): Row {
  return { key: newCopy(key), value: newCopy(value) };
}
