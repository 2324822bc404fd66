import type { SearchStep } from "./counter-example.ts";
import type { MemberTable } from "./member-table.ts";
import { type StepCell, stepColumns } from "./step-columns.ts";

/**
 * The steps for people to read: numbered, with a column for each member that shows what arrived, what was
 * written and what left. `columns` is the width in characters.
 */
export function transcript(table: MemberTable, steps: readonly SearchStep[], columns: number): string {
  const count = table.state(steps[0]?.state ?? 0).outboxes.length - 1;
  const heads = Array.from({ length: count }, (_, index) => `n${index + 1}`);
  return stepColumns(
    heads,
    steps.map((step) => cellOf(table, step)),
    columns,
  );
}

function cellOf(table: MemberTable, { member, state, event }: SearchStep): StepCell {
  const lines: string[] = [];
  const run = table.replay(state, (text) => lines.push(text));
  try {
    run.perform(event);
  } catch {
    lines.push("!! here the rule breaks");
  }
  return { column: member - 1, lines: lines.filter((text) => text !== "") };
}
