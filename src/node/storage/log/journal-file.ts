import { join } from "node:path";
import { assert } from "../../../core/base/assert.ts";
import type { Disk, EnvironmentOptions, SectorFile } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";
import {
  BLOCK_SECTORS,
  encodeCommit,
  FIRST_POSITION,
  type JournalFormat,
  SECTOR_BYTES,
} from "./journal-layout.ts";

export const JOURNAL_FILE = "journal";

/** The journal of a running node. Its size never changes, so a write needs no sync of file system metadata. */
export class JournalFile {
  readonly #format: JournalFormat;
  readonly #file: SectorFile;
  /** Holds the commit in progress, and must not change until its `done` runs. */
  readonly #memory: Uint8Array;

  /** Durably resets the journal in `path`. Throws file system errors. */
  constructor(options: Pick<EnvironmentOptions, "path" | "unsafeNoSync">, format: JournalFormat, disk: Disk) {
    const file = join(options.path, JOURNAL_FILE);
    this.#format = format;
    this.#memory = new Uint8Array(disk.sizes.commitSectorsMax * SECTOR_BYTES);
    // Overwrite in place, so that a node can start on a full disk.
    disk.overwrite(file, blankBlocks(format));
    disk.sync(file);
    disk.sync(options.path);
    this.#file = disk.openSectors(file, options);
  }

  /** Writes one commit at a time. `done` runs when it is durable, or has failed. */
  write(position: number, operations: readonly RowOperation[], done: (error?: Error) => void): void {
    assert(position % BLOCK_SECTORS === 0, "I8: a commit shares no block with an earlier one");
    const { ringSectors } = this.#format;
    const count = encodeCommit(this.#format, position, operations, this.#memory);
    const place = position % ringSectors;
    const head = this.#memory.subarray(0, Math.min(count, ringSectors - place) * SECTOR_BYTES);
    if (place + count <= ringSectors) return this.#file.write(head, place * SECTOR_BYTES, done);
    // A commit that wraps around the ring needs two writes.
    this.#file.write(head, place * SECTOR_BYTES, (error) => {
      if (error !== undefined) done(error);
      else this.#file.write(this.#memory.subarray(head.length, count * SECTOR_BYTES), 0, done);
    });
  }

  close(): void {
    this.#file.close();
  }
}

/** Block by block: Linux caches a long write in large pages, and each later commit would dirty a whole one. */
function* blankBlocks(format: JournalFormat): Generator<Uint8Array> {
  const block = new Uint8Array(BLOCK_SECTORS * SECTOR_BYTES);
  for (let at = FIRST_POSITION - format.ringSectors; at < FIRST_POSITION; at += BLOCK_SECTORS) {
    encodeCommit(format, at, [], block);
    yield block;
  }
}
