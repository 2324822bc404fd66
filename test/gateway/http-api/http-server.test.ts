import t from "tap";
import type { Authentication } from "../../../src/gateway/http-api/access/access.ts";
import { ANONYMOUS } from "../../../src/gateway/http-api/access/access.ts";
import { allowedMethods, allRoutes } from "../../../src/gateway/http-api/routes.ts";
import { simulatedGateway } from "./simulated-gateway.ts";

t.test("an unknown path is a 404, and a wrong method a 405 that lists the right ones", async (t) => {
  const { ask } = simulatedGateway(t);
  t.match(await ask("GET /nothing"), { status: 404, json: { code: "not_found" } });
  for (const line of ["DELETE /kv/get?key=a", "POST /kv/get?key=a", "OPTIONS /kv/get", "TRACE /kv/get"])
    t.match(await ask(line), {
      status: 405,
      headers: { allow: "GET" },
      json: { code: "method_not_allowed" },
    });
  // The body is never read.
  t.match(await ask("PUT /kv/set", { body: "{", headers: { "content-type": "a/b" } }), { status: 405 });
  t.equal((await ask("GET /kv/get?key=a")).headers["access-control-allow-origin"], undefined);
});

t.test("the table of routes names each method of a path once", async (t) => {
  const routes = allRoutes({ version: "", node: "", address: { host: "127.0.0.1", port: 1 } });
  const seen = routes.map(({ method, path }) => `${method} ${path}`);
  t.equal(new Set(seen).size, seen.length);
  t.same(allowedMethods(routes, "/livez"), ["GET", "HEAD"]);
  t.same(allowedMethods(routes, "/kv/rmw"), ["POST"]);
  t.same(allowedMethods(routes, "/kv"), []);
});

t.test("without a leader a write is not applied, and the response says when to retry", async (t) => {
  const { ask, world } = simulatedGateway(t);
  world.leader = undefined;
  t.match(await ask("POST /kv/set?key=a&value=1&timeout=200ms"), {
    status: 503,
    headers: { "retry-after": "1" },
    json: { outcome: "not_applied", retryable: true },
  });
});

t.test("an unanswered write returns 504 with the request id for a retry", async (t) => {
  const { ask, nodes, world } = simulatedGateway(t);
  for (const node of nodes)
    node.intercept = (request) => (request.kind === "mutate" ? "execute-and-drop" : undefined);
  t.match(await ask("POST /kv/set?key=a&value=1&timeout=300ms"), {
    status: 504,
    json: { code: "timeout", outcome: "unknown", request_id: /^[0-9a-f]{32}:1:\d+$/ },
  });
  t.equal(world.revision, 1);
});

t.test(
  "an unauthenticated request is refused before its body is read, except for health checks",
  async (t) => {
    const refused: Authentication = { kind: "refused", status: 401, message: "say who you are" };
    const { ask, world } = simulatedGateway(t, async () => refused);
    t.match(await ask("POST /kv/set?key=a&value=1"), {
      status: 401,
      headers: { "www-authenticate": "Bearer" },
      json: { code: "unauthenticated" },
    });
    t.equal(world.revision, 0);
    t.match(await ask("GET /livez"), { status: 200 });
  },
);

t.test("a principal's permissions are checked for every key that a request touches", async (t) => {
  const rights = { id: "p", role: "read-write", prefix: Buffer.from("a") } as const;
  const principal = { ...ANONYMOUS, id: "p", rights };
  const accepted: Authentication = { kind: "accepted", principal };
  const { ask, world } = simulatedGateway(t, async () => accepted);
  t.match(await ask("POST /kv/set-multi", { body: '{"a":"1","b":"2"}' }), {
    status: 403,
    json: { code: "forbidden", detail: /only keys that start with 'a'/ },
  });
  t.equal(world.revision, 0);
});

t.test("a cross-site page cannot make a browser change anything", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const post = async (origin: string) =>
    (await ask("POST /kv/set?key=a&value=1", { headers: { host: "localhost:7480", origin } })).status;
  for (const origin of [
    "https://evil.example",
    "null",
    "http://localhost:80",
    "http://localhost:7480.evil.example",
  ])
    t.equal(await post(origin), 403, origin);
  t.equal(world.revision, 0);
  t.equal(await post("http://localhost:7480"), 200, "the page at /docs");
});

t.test("many requests at once cause no warning", async (t) => {
  const { ask } = simulatedGateway(t);
  const warnings = t.capture(process, "emitWarning");
  await Promise.all(Array.from({ length: 20 }, () => ask("GET /kv/get?key=a")));
  t.equal(warnings().length, 0);
});

t.test("a page of another origin can load no value, but may link to the pages", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("PUT /v1/kv/env", { body: 'PASSWORD="x"' });
  for (const site of ["cross-site", "same-site"]) {
    const headers = { "sec-fetch-site": site };
    for (const line of ["GET /v1/kv/env?raw", "HEAD /v1/kv/env", "GET /kv/keys", "GET /metrics"])
      t.equal((await ask(line, { headers })).status, 403, `${site}: ${line}`);
    t.equal((await ask("GET /docs/", { headers })).status, 200);
  }
  // For browsers that do not send that header.
  const guards = { "x-content-type-options": "nosniff", "cross-origin-resource-policy": "same-origin" };
  for (const line of ["GET /v1/kv/env?raw", "GET /v1/kv/none", "GET /kv/keys"])
    t.match((await ask(line)).headers, guards, line);
});

t.test("behind a proxy that rewrites Host, the node's own page works, or is told why not", async (t) => {
  const { ask } = simulatedGateway(t);
  const proxied = { host: "127.0.0.1:7480", origin: "https://kv.example" };
  const headers = { ...proxied, "sec-fetch-site": "same-origin" };
  t.match(await ask("POST /kv/set?key=a&value=1", { headers }), { status: 200 });
  t.match(await ask("POST /kv/set?key=a&value=1", { headers: proxied }), {
    status: 403,
    json: { detail: /proxy .* forward the Host header/ },
  });
});

t.test("a header that changes what a write means is obeyed or refused, never ignored", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const writes = [
    ["PUT /v1/kv/a", "6789"],
    ["POST /kv/set?key=a", "6789"],
    ["POST /kv/set-multi", '{"a":"1"}'],
    ["POST /v1/txn", '{"then":[{"op":"put","key":"a","value":"1"}]}'],
  ] as const;
  for (const [line, body] of writes) {
    const status = async (headers: Record<string, string>) => (await ask(line, { body, headers })).status;
    t.equal(await status({ "content-range": "bytes 6-9/10" }), 400, line);
    t.equal(await status({ "content-encoding": "gzip" }), 415, line);
    t.equal(await status({ "transfer-encoding": "gzip, chunked" }), 415, line);
    t.equal(await status({ "content-transfer-encoding": "base64" }), 415, line);
    t.equal(await status({ "content-type": "multipart/form-data; boundary=x" }), 415, line);
    t.equal(await status({ "if-match": '"42"' }), line.startsWith("PUT") ? 412 : 400, line);
  }
  t.equal((await ask("DELETE /v1/kv?prefix=a&confirm=0", { headers: { "if-match": '"42"' } })).status, 400);
  t.equal(world.revision, 0);
});

t.test("caches must revalidate every read", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("PUT /v1/kv/a", { body: "1" });
  for (const path of ["/v1/kv/a", "/v1/kv/none", "/kv/get?key=a", "/v1/kv?prefix=a", "/v1/locks/a"])
    t.equal((await ask(`GET ${path}`)).headers["cache-control"], "no-cache", path);
});

t.test("Accept may be a list with weights", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("PUT /v1/kv/a", { body: "1" });
  const typeAt = async (path: string, accept: string) =>
    `${(await ask(`GET ${path}`, { headers: { accept } })).headers["content-type"]}`.split(";")[0];
  const json = "application/json";
  for (const [path, type] of [
    ["/v1/kv/a", "application/octet-stream"],
    ["/v1/kv?prefix=a", "application/x-ndjson"],
    ["/kv/keys", "text/plain"],
  ] as const) {
    for (const accept of [`${json};q=0.5, ${type}`, `*/*, ${type.toUpperCase()}`, `${type}; charset=utf-8`])
      t.equal(await typeAt(path, accept), type, accept);
    for (const accept of [`${type};q=0`, `${type}; q=0.1, ${json}`, `${json}, ${type}, */*`, "*/*", "a/b"])
      t.equal(await typeAt(path, accept), json, accept);
  }
  for (const path of ["/v1/watch?key=a&from=1", "/v1/locks/a"])
    t.equal(await typeAt(path, "text/event-stream;q=0"), json, path);
});

t.test("a list is counted before its entries are read", async (t) => {
  const { ask } = simulatedGateway(t);
  // Neither the entries nor the end are valid, so any other order gives another error.
  const list = `[${"{},".repeat(10_001)}`;
  const names = Array.from({ length: 10_001 }, (_, index) => `k${index}`);
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  for (const [path, body] of [
    ...["compare", "then", "else"].map((name) => ["/v1/txn", `{"${name}":${list}`] as const),
    ["/v1/batch", `{"operations":${list}`],
    ["/kv/set-multi", list],
    ["/kv/set-multi", `{"items":${list}`],
    ["/kv/set-multi", `{${names.map((name) => `"${name}":1`)}`],
    ["/kv/set-multi", names.map((name) => `${name}=%`).join("&")],
  ] as const)
    t.match(await ask(`POST ${path}`, { body, headers }), {
      status: 400,
      json: { detail: path === "/kv/set-multi" ? /the limit is 10000:/ : /the limit is 1000:/ },
    });
  t.match(await ask("POST /v1/txn", { body: `{"then":[[${"1,".repeat(900_000)}` }), {
    status: 400,
    json: { detail: /more than \d+ JSON values/ },
  });
  const body = JSON.stringify(Object.fromEntries(names.slice(1).map((name) => [name, ""])));
  t.match(await ask("POST /kv/set-multi", { body }), { status: 200, json: { count: 10_000 } });
});
