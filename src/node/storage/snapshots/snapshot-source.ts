import { LayoutError } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { wholeRows } from "../format/shared-values.ts";
import { RowJoiner, type StoredRow } from "../format/snapshot-chunks.ts";
import {
  damaged,
  SnapshotFileError,
  type SnapshotFileItem,
  SnapshotFileReader,
  type SnapshotHead,
} from "./snapshot-file.ts";

/** A snapshot read from a file. The input is untrusted, so everything is verified. */
export interface SnapshotSource extends SnapshotHead {
  /**
   * Yields verified rows, one chunk at a time. A later row replaces an earlier one with the same key. Call this only
   * once. Throws SnapshotFileError.
   */
  rows(): AsyncIterable<readonly StoredRow[]>;
}

/** Reads up to the manifest. Rejects with SnapshotFileError, and with any error that `pieces` throws. */
export async function openSnapshotSource(
  crypto: Crypto,
  pieces: AsyncIterable<Uint8Array>,
): Promise<SnapshotSource> {
  const items = itemsOf(crypto, pieces);
  const first = await items.next();
  if (first.done === true || first.value.kind !== "manifest") {
    // If there were no manifest, the reader's `end` would already have thrown.
    throw new SnapshotFileError("damaged", "the snapshot has no manifest; use another copy");
  }
  const { manifest, format, savedMs } = first.value;
  return { manifest, format, savedMs, rows: () => rowsIn(crypto, contentsOf(items)) };
}

async function* itemsOf(
  crypto: Crypto,
  pieces: AsyncIterable<Uint8Array>,
): AsyncGenerator<SnapshotFileItem, void, undefined> {
  const reader = new SnapshotFileReader(crypto);
  for await (const piece of pieces) yield* reader.push(piece);
  reader.end();
}

async function* contentsOf(items: AsyncIterable<SnapshotFileItem>): AsyncGenerator<Uint8Array> {
  for await (const item of items) if (item.kind === "chunk") yield item.content;
}

/** The verified rows in the contents of a snapshot's chunks. Throws SnapshotFileError. */
export async function* rowsIn(
  crypto: Crypto,
  contents: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly StoredRow[], void, undefined> {
  const joiner = new RowJoiner();
  for await (const content of contents) yield attempt(() => wholeRows(crypto, joiner.add(content)));
  attempt(() => joiner.end());
}

function attempt<Result>(join: () => Result): Result {
  try {
    return join();
  } catch (error) {
    if (error instanceof LayoutError) throw damaged(error.message);
    throw error;
  }
}
