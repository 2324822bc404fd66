import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { RESULT_BYTES_MAX } from "../../../src/core/base/limits.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { CASES } from "./cases.ts";
import { COUNTS, OTHER_ROWS } from "./counts.ts";

/** The name and the limit of each row of the tables whose second column is "limit". */
const ROWS = ["limits.md", "http.md", "etcd-compatibility.md"].flatMap((page) => {
  const text = readFileSync(join(REPOSITORY, "docs/reference", page), "utf8");
  return [...text.matchAll(/^\|[^|]*\| limit \|.*\n.*\n((?:\|.*\n)+)/gim)]
    .flatMap(([, body = ""]) => body.trim().split("\n"))
    .map((row) => row.replaceAll(/\[(.*?)\]\(.*?\)/g, "$1").split("|"))
    .map(([, name = "", limit = ""]) => [name.trim(), limit] as const);
});

t.test("each row of the manual's tables of limits has a case of the memory check, or a reason", async (t) => {
  const covered = [...new Set(COUNTS.flatMap(({ rows }) => rows)), ...Object.keys(OTHER_ROWS)];
  t.strictSame(ROWS.map(([name]) => name).sort(), covered.sort(), "see COUNTS and OTHER_ROWS in counts.ts");
  const named = Object.values(OTHER_ROWS).flatMap((cases) => (typeof cases === "string" ? [] : cases));
  t.strictSame(
    named.filter((name) => ![...CASES, ...COUNTS].some((one) => one.name === name)),
    [],
  );
});

t.test("each count is held at the maximum that the manual states", async (t) => {
  const limits = new Map(ROWS);
  for (const {
    name,
    rows: [row],
    maximum,
  } of COUNTS) {
    if (row === undefined) continue;
    const numbers = limits.get(row)?.matchAll(/(\d[\d,]*)( GiB)?/g) ?? [];
    const stated = Array.from(
      numbers,
      ([, digits = "", inGib]) =>
        Number(digits.replaceAll(",", "")) * (inGib ? 2 ** 30 / RESULT_BYTES_MAX : 1),
    );
    t.ok(stated.includes(maximum), `${name}: ${maximum} is among ${stated}`);
  }
});
