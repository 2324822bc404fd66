import type { RowOperation } from "../format/record.ts";
import { ROW_TABLES } from "../format/schema.ts";
import type { StoredRow, StreamProgress } from "../format/snapshot-chunks.ts";
import { TableEnd } from "../lmdb/table-end.ts";
import { type BuildStep, joinChunks } from "../snapshots/state-build.ts";
import { ChangeSearch } from "./change-search.ts";
import { MARK_KEY, type StateFiles } from "./pinned-state.ts";

/** Writes the rows of a snapshot's chunks into a new state. Undefined when a chunk is damaged. */
export async function writeChunks(
  files: StateFiles,
  step: BuildStep,
  commit: (operations: readonly RowOperation[]) => unknown,
): Promise<StreamProgress | undefined> {
  const joined = joinChunks(files.crypto, step);
  if (joined === undefined) return undefined;
  if (joined.rows.length > 0) await commit(operationsOf(files, joined.rows, step.compacted));
  return joined.progress;
}

function operationsOf(
  { crypto, environment }: StateFiles,
  rows: readonly StoredRow[],
  compacted: number,
): RowOperation[] {
  const latest = environment.pin("meta", MARK_KEY);
  const search = new ChangeSearch(crypto, (bounds) => environment.range("events", bounds, latest), compacted);
  const ends = new Map(ROW_TABLES.map((table) => [table, new TableEnd(environment, table)]));
  const operations = rows.map((row) => {
    const { table, key, value } = row;
    if (value === undefined) return row;
    const reference = table === "keys" ? search.referenceFor(key, value) : undefined;
    return ends.get(table)?.put(key, reference ?? value) ?? row;
  });
  environment.unpin(latest);
  return operations;
}
