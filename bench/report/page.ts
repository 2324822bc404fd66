import { readFileSync } from "node:fs";
import { chartsOf } from "./charts.ts";
import { gridOf, type Table } from "./table.ts";

const STYLE = `
body { font: 15px/1.5 system-ui, sans-serif; max-width: 1280px; margin: 2em auto; padding: 0 1em }
h2 { margin: 1.6em 0 0.3em } p { color: #555; margin: 0.3em 0 }
table { display: block; overflow-x: auto; border-collapse: collapse; margin-top: 1em; font-size: 13px }
th, td { padding: 0.25em 0.7em; text-align: right; border-bottom: 1px solid #ddd }
tr > :first-child { text-align: left }
.plots { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 420px), 1fr)); gap: 1em }
.plots div { position: relative; min-width: 0; max-width: 640px }`;

const escaped = (text: string): string =>
  text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
const elements = (tag: string, texts: readonly string[]): string =>
  texts.map((text) => `<${tag}>${escaped(text)}</${tag}>`).join("");

/** The start of a page that needs no other file and no network. Sections are appended to it. */
export function pageHead(title: string, notes: readonly string[]): string {
  const library = readFileSync(new URL("chart.umd.min.js", import.meta.resolve("chart.js")), "utf8");
  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
${elements("title", [title])}<style>${STYLE}</style>
<script>${library}</script>
<script>onload = () => document.querySelectorAll("canvas").forEach((plot) => new Chart(plot, JSON.parse(plot.dataset.chart)))</script>
${elements("h1", [title])}${elements("p", notes)}
`;
}

export function pageSection<Row>(table: Table<Row>): string {
  const plots = chartsOf(table).map(
    (chart) => `<div><canvas data-chart="${escaped(JSON.stringify(chart))}"></canvas></div>`,
  );
  const rows = gridOf(table).map((texts, index) => `<tr>${elements(index === 0 ? "th" : "td", texts)}</tr>`);
  return `${elements("h2", [table.title])}${elements("p", table.notes ?? [])}
<div class="plots">${plots.join("\n")}</div>
<table>${rows.join("\n")}</table>
`;
}
