import { closeSync, constants, fsyncSync, openSync, readSync, write, writeFileSync } from "node:fs";
import { join } from "node:path";
import { syncPath } from "../directory/files.ts";
import type { RowOperation } from "../format/record.ts";
import type { EnvironmentOptions } from "../lmdb/lmdb-environment.ts";
import type { JournalChecksums } from "./journal-layout.ts";
import { BLOCK_SECTORS, encodeCommit, RING_SECTORS, SECTOR_BYTES } from "./journal-layout.ts";

export const JOURNAL_FILE = "journal";
/** For a larger commit, LMDB's second sync costs less than writing the rows twice. */
export const COMMIT_SECTORS_MAX = 256;

/** The journal of a running node. Its size never changes, so a write needs no sync of the file system's own tables. */
export class JournalFile {
  readonly #checksums: JournalChecksums;
  readonly #file: number;
  readonly #memory = new Uint8Array(COMMIT_SECTORS_MAX * SECTOR_BYTES);

  /** Makes the journal in `path` blank and durable. Throws the errors of the file system. */
  constructor(
    { path, unsafeNoSync }: Pick<EnvironmentOptions, "path" | "unsafeNoSync">,
    checksums: JournalChecksums,
  ) {
    this.#checksums = checksums;
    writeBlank(join(path, JOURNAL_FILE), checksums);
    syncPath(path);
    this.#file = openSync(
      join(path, JOURNAL_FILE),
      constants.O_WRONLY | (unsafeNoSync ? 0 : constants.O_DSYNC),
    );
  }

  /** Writes one commit at a time. `done` runs when it is durable, or has failed. */
  write(position: number, operations: readonly RowOperation[], done: (error?: Error) => void): void {
    const count = encodeCommit(this.#checksums, position, operations, this.#memory);
    this.#writeFrom(0, count, position % RING_SECTORS, done);
  }

  close(): void {
    closeSync(this.#file);
  }

  /** A commit that passes the end of the ring takes two writes. */
  #writeFrom(first: number, end: number, place: number, done: (error?: Error) => void): void {
    const count = Math.min(end - first, RING_SECTORS - place);
    const length = count * SECTOR_BYTES;
    write(this.#file, this.#memory, first * SECTOR_BYTES, length, place * SECTOR_BYTES, (error, written) => {
      if (error !== null) done(error);
      else if (written < length) done(new Error(`the disk took ${written} of ${length} bytes`));
      else if (first + count < end) this.#writeFrom(first + count, end, 0, done);
      else done();
    });
  }
}

/** Overwrites an existing file in place, so that a node also starts on a full disk. */
function writeBlank(path: string, checksums: JournalChecksums): void {
  const file = openSync(path, constants.O_WRONLY | constants.O_CREAT, 0o600);
  try {
    // Block by block: Linux caches a long write in large pages, and each later commit would dirty a whole one.
    const block = new Uint8Array(BLOCK_SECTORS * SECTOR_BYTES);
    for (let position = 0; position < RING_SECTORS; position += BLOCK_SECTORS) {
      encodeCommit(checksums, position, [], block);
      writeFileSync(file, block);
    }
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** The journal in `directory`, with zeros for what a short file lacks. Throws the errors of the file system. */
export function readRing(directory: string): Uint8Array {
  const file = openSync(join(directory, JOURNAL_FILE), "r");
  try {
    const ring = new Uint8Array(RING_SECTORS * SECTOR_BYTES);
    for (let at = 0, count = -1; count !== 0; at += count)
      count = readSync(file, ring, at, ring.length - at, at);
    return ring;
  } finally {
    closeSync(file);
  }
}
