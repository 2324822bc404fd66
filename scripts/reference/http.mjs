import { readFileSync } from "node:fs";
import { openApiDocument } from "../../build/src/gateway/http-api/openapi.js";
import { code, prose, table } from "./markdown.mjs";

const HEADING = "## Routes";

/** Routes that the OpenAPI document omits. */
const PAGES = [
  ["`/`", "The [web console](../guides/console.md). Its routes under `/console/` are internal."],
  ["`/docs`", "Interactive API documentation, with its assets under `/docs/static/`."],
  ["`/openapi.json`, `/docs/json`, `/docs/yaml`", "The OpenAPI document."],
];

/** Only the last section is generated. The text above it is edited in place. */
export function httpPage() {
  const [conventions] = readFileSync("docs/reference/http.md", "utf8").split(`\n${HEADING}\n`);
  const rows = [
    ...Object.entries(openApiDocument({}).paths).flatMap(rowsOf),
    ...PAGES.map((page) => ["GET, HEAD", ...page]),
  ];
  return [
    conventions.trimEnd(),
    HEADING,
    "<!-- The generated part of this page starts here. -->",
    table(["method", "path", "description"], rows),
  ];
}

/** Methods that do the same share a row. */
function rowsOf([path, operations]) {
  const methods = new Map();
  for (const [method, { summary }] of Object.entries(operations))
    methods.set(summary, [...(methods.get(summary) ?? []), method.toUpperCase()]);
  return [...methods].map(([summary, names]) => [names.join(", "), code(path), prose(summary)]);
}
