import t from "tap";
import { sharedCluster } from "../../framework/clusters/shared-cluster.ts";
import { OPERATIONS, operationOf, requestViolation, responseViolation } from "./openapi-validator.ts";

const JSON_TYPE = "application/json";
const LINES = { accept: "application/x-ndjson" };
const EVENTS = { accept: "text/event-stream" };
const BYTES = { "content-type": "application/octet-stream" };
const FORM = { "content-type": "application/x-www-form-urlencoded" };

const [url] = (await sharedCluster(1)).urls();
/** The operations, each with the media types in which it has succeeded. */
const answered = new Set<string>();

/** Checks a request and its response against the document, and returns the JSON. Of a watch it reads the first chunk. */
async function ask(line: string, status: number, sent?: object | string, given: Record<string, string> = {}) {
  const [method = "", path = ""] = line.split(" ");
  const headers = { ...(typeof sent === "object" && { "content-type": JSON_TYPE }), ...given };
  const body = typeof sent === "object" ? JSON.stringify(sent) : sent;
  const response = await fetch(url + path, { method, headers, ...(body !== undefined && { body }) });
  const type = response.headers.get("content-type")?.split(";")[0];
  const isEndless = given === EVENTS || (given === LINES && path.startsWith("/v1/watch"));
  const text = await (isEndless ? firstLines(response) : response.text());
  const violation =
    requestViolation(method, path, { type: headers["content-type"], text: body ?? "" }) ??
    responseViolation(method, path, { status: response.status, type, text });
  t.strictSame({ status: response.status, violation }, { status, violation: undefined }, line);
  if (response.ok) answered.add(`${operationOf(method, path)?.operationId} ${text && type}`);
  return text && type === JSON_TYPE ? JSON.parse(text) : {};
}

async function firstLines({ body }: Response): Promise<string> {
  let text = "";
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk);
    if (text.endsWith("\n")) break;
  }
  return text;
}

const { revision: first } = await ask("POST /kv/set?key=a&value=1", 200);
const { id: lease } = await ask("POST /v1/leases", 201, { ttl: "1m" });

await ask("POST /kv/set", 200, { key_b64: "/w==", value_b64: "/w==", lease: `${lease}` });
await ask("POST /kv/set", 200, "key=timed&value=1&ttl=1m", FORM);
await ask("POST /kv/set-multi", 200, { "d/1": "1", "d/2": "2" });
await ask("POST /kv/rmw", 200, { key: "n", op: "incr", arg: 1 });
await ask("POST /kv/rmw", 200, { key: "j", op: "json-merge", arg: { a: 1 } });
await ask("POST /kv/rmw", 409, { key: "n", expected: "7", new: "8" });
await ask("POST /kv/rmw", 409, { key: "none", expected: "7", new: "8" });
await ask("POST /kv/delete?key=j", 200);
await ask("GET /kv/keys", 200, undefined, { accept: "text/plain" });
await ask("GET /kv/keys?encoding=base64", 200);
await ask("GET /kv/get?key=none", 404);
await ask(`GET /kv/get?key=a&revision=${first}`, 200);

await ask("PUT /v1/kv/b?prev", 201, "1", BYTES);
await ask("PUT /v1/kv/b?prev&ttl=1m", 200, "2", BYTES);
await ask("PUT /v1/kv/b", 412, "3", { ...BYTES, "if-none-match": "*" });
await ask("PUT /v1/kv/b", 413, "3".repeat(1_700_000), BYTES);
await ask("PATCH /v1/kv/b", 200, { op: "incr", arg: 2 });
await ask("PATCH /v1/kv/b", 200, { expected: "4", new: "5" });
await ask("PATCH /v1/kv/b", 200, { ttl: "2m" });
await ask("PATCH /v1/kv/j", 200, { a: 1 }, { "content-type": "application/merge-patch+json" });
await ask("GET /v1/kv/b?raw", 200);
await ask("GET /v1/kv/b", 304, undefined, { "if-none-match": "*" });
await ask("DELETE /v1/kv/j?prev", 200);
for (const query of ["", "keys_only", "count_only", "limit=1", `revision=${first}`])
  await ask(`GET /v1/kv?${query}`, 200);
await ask("GET /v1/kv", 200, undefined, LINES);
await ask("GET /v1/kv?limit=0", 400);
await ask("DELETE /v1/kv?prefix=d/&dry_run", 200);
await ask("DELETE /v1/kv?prefix=d/&confirm=1", 409);
await ask("DELETE /v1/kv?prefix=d/&confirm=2", 200);

const operations = [
  { op: "put", key: "a", value: "2", prev: true },
  { op: "incr", key: "n", arg: 1 },
  { op: "delete", key: "timed", prev: true },
  { op: "delete-range", prefix: "d/" },
  { op: "get", key: "b" },
  { op: "get", key: "none" },
  { op: "range", prefix: "", count: true },
  { op: "range", prefix: "", keys_only: true },
  {
    op: "txn",
    compare: [{ key: "b", value: 6 }],
    else: [{ op: "put", key: "c", value: "", lease: `${lease}` }],
  },
];
await ask("POST /v1/batch", 200, { operations });
await ask("POST /v1/txn", 200, { compare: [{ key: "a", exists: false }], else: operations });
await ask("POST /v1/txn", 409, { compare: [{ key: "a", version: 0 }] });

await ask(`GET /v1/watch?prefix=&from=${first}&prev`, 200);
await ask(`GET /v1/watch?prefix=&from=${first}&prev`, 200, undefined, LINES);
await ask("GET /v1/watch?prefix=", 200, undefined, LINES);
await ask("GET /v1/watch?prefix=", 200, undefined, EVENTS);
await ask("GET /v1/watch?prefix=&cursor=999999999999", 410);
await ask(`GET /v1/diff?prefix=&from=${first}`, 200);
await ask(`GET /v1/diff?prefix=&from=${first}&keys_only&limit=1`, 200);
const { seen } = await ask(`GET /v1/restore?key=a&from=${first}`, 200);
await ask(`POST /v1/restore?key=a&from=${first}&seen=${seen}`, 200);

for (const queue of ["/v1/locks/job", "/v1/elections/primary"]) {
  await ask(`GET ${queue}`, 200);
  await ask(`POST ${queue}`, 200, { lease, value: "me" });
  await ask(`POST ${queue}`, 409, { ttl: "1m" });
  await ask(`PUT ${queue}`, 200, { lease, value: "still me" });
  await ask(`GET ${queue}`, 200);
  await ask(`GET ${queue}`, 200, undefined, EVENTS);
  await ask("GET /v1/locks", 200);
  await ask(`DELETE ${queue}?lease=${lease}`, 200, undefined, { "idempotency-key": queue });
}

for (const method of ["POST", "PUT"]) await ask(`${method} /v1/leases/${lease}/keepalive`, 200);
for (const path of [
  "/v1/leases",
  `/v1/leases/${lease}`,
  "/v1/usage?keys",
  "/v1/audit",
  "/v1/load",
  "/v1/principals",
])
  await ask(`GET ${path}`, 200);
await ask(`DELETE /v1/leases/${lease}`, 200);
await ask(`GET /v1/leases/${lease}`, 404);
for (const method of ["GET", "HEAD"]) {
  for (const path of [
    "/kv/keys",
    "/kv/get?key=a",
    "/v1/kv/a",
    "/v1/kv/j/history",
    "/livez",
    "/readyz",
    "/version",
    "/metrics",
  ])
    await ask(`${method} ${path}`, 200);
  // The only node cannot stop without an outage.
  await ask(`${method} /ok-to-stop`, 503);
}
for (const path of ["/", "/readyz"]) await ask(`OPTIONS ${path}`, 200);

const declared = OPERATIONS.flatMap(({ operationId, responses }) =>
  Object.keys(responses[200]?.content ?? responses[201]?.content ?? { "": {} }).map(
    (type) => `${operationId} ${type}`,
  ),
);
t.strictSame(
  declared.filter((one) => !answered.has(one) && !one.includes("OkToStop")),
  [],
  "every operation has succeeded in each of its media types",
);
t.equal(
  new Set(OPERATIONS.map(({ operationId }) => operationId)).size,
  OPERATIONS.length,
  "each has its own ID",
);
