import { promises, readSync } from "node:fs";
import { join } from "node:path";
import { DATA_FILE } from "../format/schema.ts";
import { withTrees } from "./lmdb-check.ts";
import { findValues } from "./lmdb-trees.ts";

/**
 * Reads byte ranges from the values of an immutable table. It bypasses LMDB, which would copy the whole value for each
 * range and crash on a read error.
 */
export class ValueFile {
  readonly #handle: promises.FileHandle;
  readonly #offsets: readonly number[];

  private constructor(handle: promises.FileHandle, offsets: readonly number[]) {
    this.#handle = handle;
    this.#offsets = offsets;
  }

  /** Rejects if the file cannot be read, or its trees are damaged. */
  static async open(directory: string, table: string): Promise<ValueFile> {
    const offsets = withTrees(directory, (file, [, main]) => findValues(file, main, table));
    return new ValueFile(await promises.open(join(directory, DATA_FILE)), offsets);
  }

  /** Fills and returns `target` from an offset in the table's value number `index`. Missing bytes are zero-filled. */
  read(index: number, from: number, target: Uint8Array): Uint8Array {
    const offset = this.#offsets[index];
    const bytes =
      offset === undefined ? 0 : readSync(this.#handle.fd, target, 0, target.length, offset + from);
    return bytes < target.length ? target.fill(0, bytes) : target;
  }

  /** Runs in the background, because the last close of a deleted file blocks until its space is freed. */
  close(): Promise<void> {
    return this.#handle.close();
  }
}
