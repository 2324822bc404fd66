import { compareBytes, concatBytes } from "../../../core/base/bytes.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import { makeRecord, openRecord, RECORD_TYPE, type RowOperation } from "../format/record.ts";
import { RECEIPT_KEY } from "../format/schema.ts";
import { chunkKey, type StoredRow, splitRows, streamOf } from "../format/snapshot-chunks.ts";
import type { StateFiles } from "./pinned-state.ts";

// Keys with large values arrive with their changes, so they are unsorted. Each would rewrite a page of the new state,
// which costs as much as the value itself. Each build step therefore stages them in one row next to the receipt. They
// are periodically sorted into their table. A finished state has no staged rows.

/** About 80,000 keys, which are sorted in memory. */
const STAGED_BYTES_MAX = 4 * 1024 * 1024;
/** Each key of a commit may dirty a page. */
export const COMMIT_KEYS_MAX = 2048;

const stagedKey = (chunk: number): Uint8Array => concatBytes([RECEIPT_KEY, chunkKey(chunk)]);
const ALL_STAGED = { start: stagedKey(0), end: stagedKey(2 ** 32) };

export function mayStageMore({ environment }: StateFiles): boolean {
  const { leaves, large } = environment.tableBytes("meta");
  return leaves + large < STAGED_BYTES_MAX;
}

/** Stores the keys of the step that begins with this chunk. */
export function stagingOf({ crypto }: StateFiles, chunk: number, keys: readonly StoredRow[]): RowOperation[] {
  if (keys.length === 0) return [];
  const key = stagedKey(chunk);
  return [{ table: "meta", key, value: makeRecord(crypto, RECORD_TYPE.snapshotChunk, key, streamOf(keys)) }];
}

/**
 * The commits that move all staged keys to their table. The last one removes the staged rows, so a crash only causes the
 * others to be repeated. Throws LayoutError.
 */
export function* unstagingCommits({ crypto, environment }: StateFiles): Generator<readonly RowOperation[]> {
  const staged = [...environment.range("meta", ALL_STAGED)];
  const keys = staged.flatMap(({ key, value }) => {
    const stream = openRecord(crypto, RECORD_TYPE.snapshotChunk, key, value);
    if (stream === undefined) throw new LayoutError("the staged keys failed verification");
    return splitRows(stream).rows;
  });
  // The sort is stable, so a key's later row still follows its earlier one.
  keys.sort((left, right) => compareBytes(left.key, right.key));
  const removals = staged.map(({ key }) => ({ table: "meta", key, value: undefined }));
  for (let at = 0; at < keys.length; at += COMMIT_KEYS_MAX) {
    const end = at + COMMIT_KEYS_MAX;
    yield [...keys.slice(at, end), ...(end >= keys.length ? removals : [])];
  }
}
