type Field<Row> = keyof Row & string;

/** A result as data. Markdown and HTML show the columns; JSON has all fields of the rows. */
export interface Table<Row> {
  readonly title: string;
  readonly notes?: readonly string[];
  /** The heading of each field that is shown, in order. */
  readonly columns: { readonly [F in keyof Row]?: string };
  /** The columns that a terminal gets only with `--wide`. */
  readonly details?: readonly Field<Row>[];
  readonly rows: readonly Row[];
  readonly plots?: Plots<Row>;
}

/** One plot for each field of `y`: lines where `x` holds numbers, bars otherwise. */
export interface Plots<Row> {
  readonly x: Field<Row>;
  readonly y: readonly Field<Row>[];
  /** Rows that agree in these fields form one line. */
  readonly series?: readonly Field<Row>[];
  /** Each value of this field gets plots of its own. */
  readonly facet?: Field<Row>;
}

/** Numbers get about three significant digits. A missing value is a dash. */
export function textOf(value: unknown): string {
  if (typeof value !== "number") return String(value ?? "-");
  if (!Number.isFinite(value)) return "-";
  if (Number.isInteger(value) || value >= 100) return Math.round(value).toLocaleString("en-US");
  return value.toFixed(value < 10 ? 2 : 1);
}

/** The headings, followed by the texts of each row. */
export function gridOf<Row>({ columns, rows }: Table<Row>): readonly (readonly string[])[] {
  const fields = Object.keys(columns) as Field<Row>[];
  return [columns, ...rows].map((row) => fields.map((field) => textOf(row[field])));
}

export function withoutDetails<Row>(table: Table<Row>): Table<Row> {
  const columns = { ...table.columns };
  for (const field of table.details ?? []) delete columns[field];
  return { ...table, columns };
}

/** A Markdown table whose columns also line up as plain text. */
export function markdownOf<Row>(table: Table<Row>): string {
  const grid = gridOf(table);
  const widths = (grid[0] ?? []).map((_, column) => Math.max(...grid.map((row) => row[column]?.length ?? 0)));
  const pad = (text: string, column: number): string =>
    text[column === 0 ? "padEnd" : "padStart"](widths[column] ?? 0);
  const rule = widths.map((width, column) => "-".repeat(width + 1) + (column === 0 ? "-" : ":"));
  return grid
    .map((row) => `| ${row.map(pad).join(" | ")} |`)
    .toSpliced(1, 0, `|${rule.join("|")}|`)
    .join("\n");
}
