import { type Plots, type Table, textOf } from "./table.ts";

const COLOURS = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#555555", "#882255"];

/** Returns a configuration of Chart.js for each plot of the table. */
export function chartsOf<Row>(table: Table<Row>): readonly object[] {
  const { plots } = table;
  if (plots === undefined) return [];
  const facets = grouped(table.rows, (row) => (plots.facet === undefined ? "" : `${row[plots.facet]}: `));
  return facets.flatMap(([facet, rows]) =>
    plots.y.map((y) => chartOf({ ...table, rows, title: facet + table.columns[y] }, plots, y)),
  );
}

/** Values of x are evenly spaced, since benches choose them in geometric steps. The other axis starts at 0. */
function chartOf<Row>(
  { title, rows, columns }: Table<Row>,
  { x, series = [] }: Plots<Row>,
  y: keyof Row,
): object {
  const isLine = typeof rows[0]?.[x] === "number";
  const steps = [...new Set(rows.map((row) => row[x]))];
  const nameOf = (row: Row): string =>
    series
      .map((field) => (typeof row[field] === "number" ? `${columns[field]} ${row[field]}` : row[field]))
      .join(", ");
  const datasets = grouped(rows, nameOf).map(([label, points], index) => ({
    label,
    data: steps.map((step) => points.find((row) => row[x] === step)?.[y]),
    borderColor: COLOURS[index % COLOURS.length],
    backgroundColor: COLOURS[index % COLOURS.length],
    borderWidth: 2,
  }));
  return {
    type: isLine ? "line" : "bar",
    data: { labels: steps.map(textOf), datasets },
    options: {
      animation: false,
      aspectRatio: isLine ? 2 : Math.min(3, 27 / steps.length),
      indexAxis: isLine ? "x" : "y",
      plugins: {
        title: { display: true, text: title },
        legend: { display: datasets.length > 1, position: "bottom", labels: { boxWidth: 12 } },
      },
      scales: {
        x: { title: { display: isLine, text: columns[x] } },
        y: { beginAtZero: true, ticks: { autoSkip: isLine } },
      },
    },
  };
}

function grouped<Row>(rows: readonly Row[], nameOf: (row: Row) => string): (readonly [string, Row[]])[] {
  return [...new Set(rows.map(nameOf))].map((name) => [name, rows.filter((row) => nameOf(row) === name)]);
}
