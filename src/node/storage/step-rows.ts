import type { RowOperation } from "./format/record.ts";
import { SIZES } from "./sizes.ts";

/** A step ends early when its rows are longer than this on average. */
export const BYTES_PER_ROW = 1024;

/** Takes the rows for one step of long work, and fewer if they are large. The iterator stays open for the next step. */
export function takeStep<Row extends RowOperation>(
  rows: Iterator<Row>,
  rowsMax = SIZES.stepRows,
): {
  readonly taken: readonly Row[];
  readonly hasEnded: boolean;
} {
  const taken: Row[] = [];
  let bytes = 0;
  while (taken.length < rowsMax && bytes <= rowsMax * BYTES_PER_ROW) {
    const { done, value: row } = rows.next();
    if (done === true) return { taken, hasEnded: true };
    taken.push(row);
    bytes += row.key.length + (row.value?.length ?? 0);
  }
  return { taken, hasEnded: false };
}

/** A long-running task that yields to let other work run. */
export type Incremental<Result> = Generator<undefined, Result>;

/** Calls `use` with one step's rows at a time, and returns the results. */
export function* mapIncrementally<Result>(
  rows: Iterator<RowOperation>,
  use: (taken: readonly RowOperation[]) => Result,
): Incremental<Result[]> {
  const results: Result[] = [];
  for (;;) {
    const { taken, hasEnded } = takeStep(rows);
    results.push(use(taken));
    if (hasEnded) return results;
    yield;
  }
}
