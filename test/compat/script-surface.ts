// What scripts, dashboards and deployments rely on besides commands and routes, as lines that can be compared across releases.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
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
  "kvcli set app/a",
  "kvcli incr app/s",
  "kvcli get app/a --endpoints 127.0.0.1:1 --timeout 200ms",
  "kvadm key revoke admin",
  "kvadm backup verify DIR",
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

/** A method, a path and an optional body. They run in order. */
const REQUESTS = [
  "POST /kv/set?key=app/a&value=1",
  "GET /kv/get?key=app/a",
  "GET /kv/get?key=absent",
  "GET /kv/keys?prefix=app/",
  'POST /kv/set-multi {"app/b":"2"}',
  "POST /kv/rmw?key=app/n&op=incr",
  "POST /kv/delete?key=app/b",
  "PUT /v1/kv/app/c 3",
  "GET /v1/kv/app/c",
  "GET /v1/kv/absent",
  "GET /v1/kv?prefix=app/",
  "GET /v1/kv?limit=many",
  "GET /v1/watch?prefix=app/&from=1",
  "GET /v1/diff?prefix=app/&from=1",
  'POST /v1/batch {"operations":[{"op":"put","key":"a","value":"1"},{"op":"delete","key":"b"}]}',
  'POST /v1/txn {"compare":[{"key":"a","revision":1}],"then":[],"else":[{"op":"get","key":"a"}]}',
  'POST /v1/leases {"id":7,"ttl":"1h"}',
  "GET /v1/leases/7",
  'POST /v1/locks/job {"lease":7}',
  "GET /v1/locks/job",
  "DELETE /v1/leases/7",
  "DELETE /v1/kv/app/c",
  "GET /v1/kv/app/a/history",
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

/** The names in the manual, and the chart's values. */
export function nameLines(): readonly string[] {
  const manual = ["guides", "reference"]
    .flatMap((part) => readdirSync(join(REPOSITORY, "docs", part)).map((page) => `docs/${part}/${page}`))
    .filter((page) => page.endsWith(".md"))
    .map(textOf)
    .join("\n");
  const namesIn = (page: string, pattern: RegExp) =>
    [...textOf(`docs/reference/${page}.md`).matchAll(pattern)].map(([name]) => `${page} ${name}`);
  return [
    ...namesIn("settings", /(?<=^### ).*|KVD_\w+/gm),
    ...namesIn("metrics", /(?<=^\| `)\w+/gm),
    ...namesIn("alerts", /(?<=^## )Kvd\w+/gm),
    ...namesIn("alarms", /(?<=^\|[^|]*`)\w+(?=`)/gm),
    ...namesIn("errors", /(?<=^\| `)\w+/gm),
    ...namesIn("library", /(?<=^#### ).*/gm),
    ...[...manual.matchAll(/\bKVD_(?!SERVER_)\w+/g)].map(([name]) => `variable ${name}`),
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

/** The status code, kvd's headers and the JSON fields of each HTTP response. */
export async function responseLines(scope: Scope): Promise<readonly string[]> {
  const [url] = (await startCluster(scope, { nodes: 1, hasHttp: true })).urls();
  const lines: string[] = [];
  for (const request of REQUESTS) {
    const [method = "", path, body = null] = request.split(" ");
    const headers = {
      accept: "application/json",
      ...(body?.startsWith("{") && { "content-type": "application/json" }),
    };
    const response = await fetch(`${url}${path}`, { method, body, headers });
    const isJson = response.headers.get("content-type")?.includes("json");
    const facts = [
      `status ${response.status}`,
      ...[...response.headers.keys()]
        .filter((name) => /^(kvd-|etag)/.test(name))
        .map((name) => `header ${name}`),
      ...(isJson ? fieldsOf(await response.json()).map((field) => `json ${field}`) : []),
    ];
    lines.push(...facts.map((fact) => `${method} ${path}: ${fact}`));
  }
  return lines;
}
