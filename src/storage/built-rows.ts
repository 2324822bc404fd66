import { broken } from "../base/assert.ts";
import type { RowOperation } from "./lmdb-environment.ts";
import { MARK_KEY, type StateFiles } from "./pinned-state.ts";
import { ROW_TABLES, readRevision } from "./schema.ts";
import type { StoredRow, StreamProgress } from "./snapshot-chunks.ts";
import { type BuildStep, joinChunks } from "./state-build.ts";
import { TableEnd } from "./table-end.ts";
import { ValueReferences } from "./value-references.ts";

/** Writes the rows of a snapshot's chunks into a new state. Undefined when a chunk is damaged. */
export async function writeChunks(
  files: StateFiles,
  step: BuildStep,
  commit: (operations: readonly RowOperation[]) => unknown,
): Promise<StreamProgress | undefined> {
  const joined = joinChunks(files.crypto, step);
  if (joined === undefined) return undefined;
  const { rows, progress } = joined;
  // A change can only replace a record that is committed, so the rows before it go first.
  const firstChange = Math.max(
    0,
    rows.findIndex((row) => isLastingChange(row, step.compacted)),
  );
  for (const part of [rows.slice(0, firstChange), rows.slice(firstChange)])
    if (part.length > 0) await commit(operationsOf(files, part, step.compacted));
  return progress;
}

function operationsOf(
  { crypto, environment }: StateFiles,
  rows: readonly StoredRow[],
  compacted: number,
): RowOperation[] {
  const latest = environment.pin("meta", MARK_KEY);
  const references = new ValueReferences(crypto, (table, key) => environment.get(table, key, latest), broken);
  // References come first, because these rows may hold a newer record of the same key.
  const operations = rows.flatMap((row) =>
    isLastingChange(row, compacted) ? (references.replace(row.key, row.value) ?? []) : [],
  );
  const ends = new Map(ROW_TABLES.map((table) => [table, new TableEnd(environment, table)]));
  for (const row of rows) operations.push((row.value && ends.get(row.table)?.put(row.key, row.value)) ?? row);
  environment.unpin(latest);
  return operations;
}

function isLastingChange(
  row: StoredRow,
  compacted: number,
): row is StoredRow & { readonly value: Uint8Array } {
  return row.table === "events" && row.value !== undefined && readRevision(row.key) > compacted;
}
