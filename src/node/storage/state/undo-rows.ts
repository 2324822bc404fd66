import { concatBytes, equalBytes } from "../../../core/base/bytes.ts";
import { LOG_ROW_BYTES_MAX } from "../../../core/base/limits.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { Environment } from "../disk.ts";
import {
  makeRecord,
  openRecord,
  RECORD_HEADER_BYTES,
  RECORD_TYPE,
  type RowOperation,
} from "../format/record.ts";
import { UNDO_KEYS, undoKey } from "../format/schema.ts";
import { RowJoiner, type StoredRow, streamOf } from "../format/snapshot-chunks.ts";
import { RecentRows, type RowReader } from "../log/recent-rows.ts";
import { SIZES } from "../sizes.ts";
import { takeStep } from "../step-rows.ts";

// Each piece of a flush, except the last, stores the rows that it replaces: as a stream of `streamOf`, cut into undo rows.
// The last piece moves the mark and removes those. So undo rows always lead back to the state that the mark describes.

const BODY_BYTES_MAX = LOG_ROW_BYTES_MAX - RECORD_HEADER_BYTES;

/** Encodes the previous values of these rows as undo rows, numbered from `first`. */
export function undoOperations(
  crypto: Crypto,
  replaced: readonly RowOperation[],
  first: number,
): RowOperation[] {
  const stream = streamOf(replaced);
  return Array.from({ length: Math.ceil(stream.length / BODY_BYTES_MAX) }, (_, index) => {
    const key = undoKey(first + index);
    const body = stream.subarray(index * BODY_BYTES_MAX, (index + 1) * BODY_BYTES_MAX);
    return { table: "meta", key, value: makeRecord(crypto, RECORD_TYPE.undo, key, body), isLast: true };
  });
}

/** Removes the first `count` undo rows. */
export function undoRemovals(count: number): RowOperation[] {
  return Array.from({ length: count }, (_, index) => ({
    table: "meta",
    key: undoKey(index),
    value: undefined,
  }));
}

/**
 * The commits that roll back an unfinished flush, if any. After a crash partway through, the next startup finds the
 * same undo rows. Throws if they are damaged.
 */
export function* rollBack(
  environment: Environment,
  crypto: Crypto,
  rowsMax = SIZES.stepRows,
): Generator<readonly RowOperation[]> {
  const { rows, count } = readUndo(environment, crypto);
  // Use small commits, so that a slow disk does not appear hung.
  const rest = rows.values();
  const next = () => takeStep(rest, rowsMax).taken;
  for (let taken = next(); taken.length > 0; taken = next()) yield taken;
  if (count > 0) yield undoRemovals(count);
}

/** A read-only view of a state as it will be after `rollBack`. */
export function asRolledBack(environment: Environment, crypto: Crypto): RowReader {
  const rows = new RecentRows(environment);
  rows.add(readUndo(environment, crypto).rows);
  return rows;
}

/** The rows to restore, and the number of undo rows. The oldest comes last, because two pieces may write the same row. */
function readUndo(environment: Environment, crypto: Crypto): { rows: StoredRow[]; count: number } {
  const bodies = Array.from(environment.range("meta", UNDO_KEYS), ({ key, value }, index) => {
    const body = equalBytes(key, undoKey(index))
      ? openRecord(crypto, RECORD_TYPE.undo, key, value)
      : undefined;
    if (body === undefined) throw new Error("it contains a partial flush whose undo records are damaged");
    return body;
  });
  const joiner = new RowJoiner();
  const rows = joiner.add(concatBytes(bodies));
  joiner.end();
  return { rows: rows.reverse(), count: bodies.length };
}
