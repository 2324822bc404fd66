import type { SearchStep } from "./counter-example.ts";
import type { MemberTable } from "./member-table.ts";
import { type StepCell, stepColumns } from "./step-columns.ts";

/**
 * A human-readable list of steps: numbered, with a column for each member that shows what arrived, what was written and what
 * was sent. `columns` is the width in characters.
 */
export function transcript(table: MemberTable, steps: readonly SearchStep[], columns: number): string {
  const cells = steps.map((step) => cellOf(table, step));
  return stepColumns(table.names, cells, columns);
}

function cellOf(table: MemberTable, { member, state, event }: SearchStep): StepCell {
  const lines: string[] = [];
  const run = table.replay(state, (text) => lines.push(text));
  try {
    run.perform(event);
  } catch {
    lines.push("!! invariant violated here");
  }
  return { column: member - 1, lines: lines.filter((text) => text !== "") };
}
