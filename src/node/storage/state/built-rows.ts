import { HOME_GROUP } from "../../../core/base/ids.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import { placedEvents, ROW_HEADER_BYTES } from "../../../core/kv/history/event-layout.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { receiptOperation } from "../format/receipt.ts";
import type { RowOperation } from "../format/record.ts";
import { isReference } from "../format/reference-rows.ts";
import { ROW_TABLES, readChunk, readRevision, userKey } from "../format/schema.ts";
import { referringKeyRow, wholeKeyRow } from "../format/shared-values.ts";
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
 * A snapshot has whole records. A key whose change is in the new state becomes a reference to it. A later row may remove
 * that change. The value then moves back to its key, as in a trim, so every reference is sound after each step.
 *
 * A step is one commit, unless its keys have to be searched for among its own changes. The receipt is part of the last
 * one. After a crash between the two, the step is simply written again.
 */
export async function writeChunks(
  files: StateFiles,
  step: BuildStep,
  commit: (operations: readonly RowOperation[]) => unknown,
): Promise<StreamProgress | undefined> {
  const joined = joinChunks(files.crypto, step);
  if (joined === undefined) return undefined;
  const receipt = step.manifest ? [receiptOperation(files.crypto, step.manifest, joined.progress)] : [];
  try {
    const keys = keysOf(files, joined.rows);
    const others = joined.rows.filter(({ table }) => table !== "keys");
    const rows = [...rescuedKeys(files, others), ...others];
    if (rows.length > 0 && keys.some(isWhole)) await commit(appended(files, rows.splice(0)));
    await commit(appended(files, rows.concat(referring(files, keys))).concat(receipt));
  } catch (error) {
    if (error instanceof LayoutError) return undefined;
    throw error;
  }
  return joined.progress;
}

/** The rows of keys, with those that rows of changes hold. These refer to their change, unless the step also removes it. */
function keysOf({ crypto }: StateFiles, rows: readonly StoredRow[]): StoredRow[] {
  const removed = new Set(rows.filter(removesChanges).map(({ key }) => keyText(key)));
  const keys: StoredRow[] = [];
  for (const row of rows) {
    if (row.table === "keys") keys.push(row);
    if (row.holdsKey !== true) continue;
    const isRemoved = removed.size > 0 && removed.has(keyText(row.key));
    keys.push(isRemoved ? wholeKeyRow(crypto, row) : referringKeyRow(crypto, row));
  }
  return keys;
}

function removesChanges({ table, value }: StoredRow): boolean {
  return table === "events" && value === undefined;
}

function isWhole(row: StoredRow): row is StoredRow & { readonly value: Uint8Array } {
  return row.value !== undefined && !isReference(row.value);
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
  return rows.filter(removesChanges).flatMap(({ key: rowKey }) => {
    const removed = environment.get("events", rowKey);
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
    return keys.map((row) => {
      const value = isWhole(row) ? search.referenceFor(row.key, row.value) : undefined;
      return value === undefined ? row : { table: row.table, key: row.key, value };
    });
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
