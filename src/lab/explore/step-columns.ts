const NUMBER_COLUMNS = 4;
const GAP = "  ";

/** The lines that describe one step, and the index of their column. */
export interface StepCell {
  readonly column: number;
  readonly lines: readonly string[];
}

/** Lays out numbered steps under the given headings. `columns` is the width in characters. */
export function stepColumns(heads: readonly string[], steps: readonly StepCell[], columns: number): string {
  const width = Math.max(16, Math.floor((columns - NUMBER_COLUMNS) / heads.length) - GAP.length);
  const rows = steps.flatMap(({ column, lines }, step) =>
    lines
      .flatMap((text) => wrap(text, width))
      .map((text, row) => [
        row === 0 ? `${step + 1}` : "",
        ...heads.map((_, at) => (at === column ? text : "")),
      ]),
  );
  return [["#", ...heads], ...rows].map((row) => line(row, width)).join("");
}

function line([number, ...cells]: readonly string[], width: number): string {
  const columns = cells.map((cell) => cell.padEnd(width)).join(GAP);
  return `${(number ?? "").padStart(NUMBER_COLUMNS - 1)} ${columns}`.trimEnd().concat("\n");
}

/** Wraps text at word boundaries where possible. Continuation lines are indented. */
function wrap(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  let rest = text;
  while (rest.length > width) {
    const space = rest.lastIndexOf(" ", width);
    const end = space > 4 ? space : width;
    lines.push(rest.slice(0, end));
    rest = `   ${rest.slice(end).trimStart()}`;
  }
  return [...lines, rest];
}
