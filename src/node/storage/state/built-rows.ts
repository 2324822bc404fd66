import { ROOT_GROUP } from "../../../core/base/ids.ts";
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
import { mayStageMore, stagingOf, unstagingCommits } from "./staged-keys.ts";
import { ValueReferences } from "./value-references.ts";

/** Each commit must be durable before the next is taken. The result is undefined when a chunk is damaged. */
export type BuildCommits = Generator<readonly RowOperation[], StreamProgress | undefined>;

/**
 * The commits that write the rows of a snapshot's chunks into a new state.
 *
 * A snapshot has whole records. A key whose change is in the new state becomes a reference to it. A later row may remove that
 * change. The value then moves back to its key, as in a trim, so every reference is intact after each step.
 *
 * A step that only adds changes stages the keys that they hold (`staged-keys.ts`). Any other step needs all keys in their
 * table, and so does one without chunks, which ends the build.
 *
 * The receipt is part of a step's last commit. After a crash before that, the step is simply written again.
 */
export function* buildCommits(files: StateFiles, step: BuildStep): BuildCommits {
  const isEnd = step.chunks.length === 0;
  const joined = joinChunks(files.crypto, step);
  if (joined === undefined) return undefined;
  const receipt = step.subject ? [receiptOperation(files.crypto, step.subject, joined.progress)] : [];
  if (step.format !== undefined) files.environment.useFormat?.(step.format);
  try {
    const keys = keysOf(files, joined.rows);
    const others = joined.rows.filter(({ table }) => table !== "keys");
    const stages = !isEnd && others.length === joined.rows.length && !others.some(removesChanges);
    if (!stages || !mayStageMore(files))
      for (const rows of unstagingCommits(files)) yield appended(files, rows);
    if (stages)
      yield [...appended(files, others), ...stagingOf(files, step.progress.chunks, keys), ...receipt];
    else if (!isEnd) {
      const rows = [...rescuedKeys(files, others), ...others];
      // The change lookup sees only committed rows.
      if (rows.length > 0 && keys.some(isWhole)) yield appended(files, rows.splice(0));
      yield [...appended(files, rows.concat(referring(files, keys))), ...receipt];
    }
  } catch (error) {
    if (error instanceof LayoutError) return undefined;
    throw error;
  }
  return joined.progress;
}

/** Performs all commits of a step. */
export async function writeChunks(
  files: StateFiles,
  step: BuildStep,
  commit: (operations: readonly RowOperation[]) => unknown,
): Promise<StreamProgress | undefined> {
  const commits = buildCommits(files, step);
  for (let next = commits.next(); ; next = commits.next()) {
    if (next.done === true) return next.value;
    await commit(next.value);
  }
}

/** The key rows, including those held by change rows. These refer to their change, unless the step also removes it. */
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

/** The full rows of the keys that reference a change removed by these rows. */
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
      .filter(([offset, { key }]) => references.refers(userKey(ROOT_GROUP, key), { ...row, offset }))
      .map(([, { key, record }]) => stateOperation(crypto, ROOT_GROUP, { table: "keys", key, record }));
  });
}

/** Converts keys to references if their changes are found. */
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
