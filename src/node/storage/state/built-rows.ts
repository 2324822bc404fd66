import { HOME_GROUP } from "../../../core/base/ids.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import { placedEvents, ROW_HEADER_BYTES } from "../../../core/kv/history/event-layout.ts";
import { receiptOperation } from "../format/receipt.ts";
import type { RowOperation } from "../format/record.ts";
import { ROW_TABLES, readChunk, readRevision, userKey } from "../format/schema.ts";
import type { StoredRow, StreamProgress } from "../format/snapshot-chunks.ts";
import { stateOperation } from "../format/state-operation.ts";
import { TableEnd } from "../lmdb/table-end.ts";
import { type BuildStep, joinChunks } from "../snapshots/state-build.ts";
import { ChangeSearch } from "./change-search.ts";
import { ALL_ROWS, MARK_KEY, type StateFiles } from "./pinned-state.ts";
import { ValueReferences } from "./value-references.ts";

/**
 * Writes the rows of a snapshot's chunks into a new state. Undefined when a chunk is damaged.
 *
 * A snapshot has whole records. A key whose change is in the new state already becomes a reference to it, so the keys of a
 * step are committed after its other rows. A later row may remove that change. The value then moves back to its key, as
 * in a trim, so every reference is sound after each step.
 *
 * The receipt is part of the step's last commit. After a crash between the two, the step is simply written again.
 */
export async function writeChunks(
  files: StateFiles,
  step: BuildStep,
  commit: (operations: readonly RowOperation[]) => unknown,
): Promise<StreamProgress | undefined> {
  const joined = joinChunks(files.crypto, step);
  if (joined === undefined) return undefined;
  const keys = joined.rows.filter(({ table }) => table === "keys");
  const others = joined.rows.filter(({ table }) => table !== "keys");
  const receipt = step.manifest ? [receiptOperation(files.crypto, step.manifest, joined.progress)] : [];
  try {
    const first = [...rescuedKeys(files, others), ...others, ...(keys.length === 0 ? receipt : [])];
    if (first.length > 0) await commit(appended(files, first));
    if (keys.length > 0) await commit([...appended(files, referring(files, keys)), ...receipt]);
  } catch (error) {
    if (error instanceof LayoutError) return undefined;
    throw error;
  }
  return joined.progress;
}

/** The whole rows of the keys that refer to a change which these rows remove. */
export function rescuedKeys({ crypto, environment }: StateFiles, rows: readonly StoredRow[]): RowOperation[] {
  const references = new ValueReferences(
    crypto,
    (table, key) => environment.get(table, key),
    (reason) => {
      throw new LayoutError(reason);
    },
  );
  return rows.flatMap(({ table, key: rowKey, value }) => {
    const removed = table === "events" && value === undefined ? environment.get(table, rowKey) : undefined;
    if (removed === undefined) return [];
    const row = { revision: readRevision(rowKey), part: readChunk(rowKey) };
    return placedEvents(removed.subarray(ROW_HEADER_BYTES))
      .filter(([offset, { key }]) => references.refers(userKey(HOME_GROUP, key), { ...row, offset }))
      .map(([, { key, record }]) => stateOperation(crypto, HOME_GROUP, { table: "keys", key, record }));
  });
}

/** Turns the keys whose changes are found into references. */
function referring({ crypto, environment }: StateFiles, keys: readonly StoredRow[]): readonly StoredRow[] {
  const latest = environment.pin("meta", MARK_KEY);
  try {
    const [first] = environment.range("events", ALL_ROWS, latest);
    const oldest = first && placedEvents(first.value.subarray(ROW_HEADER_BYTES))[0]?.[1].revision;
    if (oldest === undefined) return keys;
    const search = new ChangeSearch(
      crypto,
      (bounds) => environment.range("events", bounds, latest),
      oldest - 1,
    );
    return keys.map((row) => ({
      ...row,
      value: row.value && (search.referenceFor(row.key, row.value) ?? row.value),
    }));
  } finally {
    environment.unpin(latest);
  }
}

function appended({ environment }: StateFiles, rows: readonly RowOperation[]): RowOperation[] {
  const ends = new Map<string, TableEnd>(
    ROW_TABLES.map((table) => [table, new TableEnd(environment, table)]),
  );
  return rows.map((row) => (row.value && ends.get(row.table)?.put(row.key, row.value)) ?? row);
}
