import type { RowOperation } from "./format/record.ts";
import { SIZES } from "./sizes.ts";

const BYTES_PER_ROW = 1024;

/** Takes the rows for a turn of the loop, and fewer if they are large. The iterator stays open for the next turn. */
export function takeForTurn<Row extends RowOperation>(
  rows: Iterator<Row>,
  rowsMax = SIZES.turnRows,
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

/** Long work that yields wherever the loop should get a turn. */
export type Turns<Result> = Generator<undefined, Result>;

/** Gives `use` the rows of one turn at a time, and returns its results. */
export function* mapInTurns<Result>(
  rows: Iterator<RowOperation>,
  use: (taken: readonly RowOperation[]) => Result,
): Turns<Result[]> {
  const results: Result[] = [];
  for (;;) {
    const { taken, hasEnded } = takeForTurn(rows);
    results.push(use(taken));
    if (hasEnded) return results;
    yield;
  }
}
