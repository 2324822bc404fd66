// What scripts, dashboards and deployments rely on besides commands and routes, as lines that can be compared across releases.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { VERSION } from "../../src/core/base/version.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { type Scope, tempDirectory } from "../framework/scope.ts";

/** Each runs once for its piped text and once for its JSON, so it has to be repeatable. */
const COMMANDS = [
  "kvcli set app/a 1",
  "kvcli get app/a",
  "kvcli mput app/b=2 app/c=3",
  "kvcli mget app/a app/b",
  "kvcli incr app/n",
  "kvcli append app/s x",
  "kvcli ls app/",
  "kvcli range --prefix app/",
  "kvcli count app/",
  "kvcli du app/",
  "kvcli history app/a",
  "kvcli touch app/a 1h",
  "kvcli ttl app/a",
  "kvcli lease grant 1h",
  "kvcli lease ls",
  "kvcli del app/absent",
  "kvcli get app/absent",
  "kvcli cas app/a --from other --to new",
  "kvadm status",
  "kvadm leader",
  "kvadm health",
  "kvadm is-ready n1",
  "kvadm ok-to-stop n1",
  "kvadm member ls",
  "kvadm upgrade status",
  "kvadm config show",
  "kvadm key ls",
  "kvadm audit",
  "kvadm backup run --to DIR/backup",
  "kvadm backup ls DIR/backup",
  "kvadm snapshot save DIR/FORM.snap",
  "kvadm compact",
];

const textOf = (path: string) => readFileSync(join(REPOSITORY, path), "utf8");

/** The paths of all fields. */
function fieldsOf(value: unknown, path = ""): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(item, `${path}[]`));
  if (value === null || typeof value !== "object") return [path.replace(VERSION, "VERSION")];
  return Object.entries(value).flatMap(([name, field]) => fieldsOf(field, `${path}.${name}`));
}

/** The columns of a table by position, or else the first word. */
function headingsOf(text: string): readonly string[] {
  const [line = ""] = text.split("\n");
  const words = line.replaceAll(/\d+/g, "N").split(/\s+/);
  return (/^[A-Z_]+\s/.test(line) ? words : words.slice(0, 1)).map((word, at) => `${at + 1} ${word}`);
}

/** The names in the reference, and the chart's values. */
export function nameLines(): readonly string[] {
  const namesIn = (page: string, pattern: RegExp) =>
    [...textOf(`docs/reference/${page}.md`).matchAll(pattern)].map(([name]) => `${page} ${name}`);
  return [
    ...namesIn("settings", /(?<=^### ).*|KVD_\w+/gm),
    ...namesIn("metrics", /(?<=^\| `)\w+/gm),
    ...namesIn("alerts", /(?<=^## )Kvd\w+/gm),
    ...namesIn("alarms", /(?<=^\|[^|]*`)\w+(?=`)/gm),
    ...namesIn("errors", /(?<=^\| `)\w+/gm),
    ...fieldsOf(parse(textOf("conf/helm/values.yaml"))).map((field) => `chart ${field}`),
  ];
}

/** The exit code, piped headings and JSON fields of each command. */
export async function outputLines(scope: Scope): Promise<readonly string[]> {
  const cluster = await startCluster(scope, { nodes: 1, isEncrypted: true });
  const dir = tempDirectory(scope);
  const run = (command: string, form: string, ...flags: string[]) => {
    const [program, ...words] = command.replace("DIR", dir).replace("FORM", form).split(" ");
    return program === "kvcli" ? cluster.kvcli(...words, ...flags) : cluster.kvadm(...words, ...flags);
  };
  const lines: string[] = [];
  for (const command of COMMANDS) {
    const text = await run(command, "text");
    const json = await run(command, "json", "-o", "json");
    assert.equal(json.status, text.status, `${command}: ${json.stderr}`);
    const documents = json.stdout.split(/\n(?=[{[])/).filter((document) => document !== "");
    const facts = [
      `exit ${text.status}`,
      ...headingsOf(text.stdout.replaceAll(dir, "DIR")).map((heading) => `text ${heading}`),
      ...documents.flatMap((document) => fieldsOf(JSON.parse(document))).map((field) => `json ${field}`),
    ];
    lines.push(...facts.map((fact) => `${command}: ${fact}`));
  }
  return lines;
}
