import t from "tap";
import { readOptionsOf } from "../../../../src/gateway/http-api/http/common-parameters.ts";
import type { Input } from "../../../../src/gateway/http-api/http/route.ts";
import { ITEM_READ } from "../../../../src/gateway/http-api/v1/item-reads.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

t.test("an item is JSON or bytes, and its ETag is its revision", async (t) => {
  const { ask } = simulatedGateway(t);
  t.equal(ITEM_READ.path, "/v1/kv/*");
  await ask("PUT /v1/kv/app/a", { body: Uint8Array.of(0xff, 0), headers: { "content-type": "image/x" } });
  const told = await ask("GET /v1/kv/app/a");
  t.match(told, { status: 200, headers: { etag: '"1"', vary: "Accept" } });
  t.match(told.json, { key: "app/a", value_b64: "/wA=", revision: 1, version: 1, ttl_ms: null });
  for (const asked of [
    await ask("GET /v1/kv/app/a?raw"),
    await ask("GET /v1/kv/app/a", { headers: { accept: "application/octet-stream" } }),
  ]) {
    t.match(asked.headers, { "content-type": "application/octet-stream", etag: '"1-raw"' });
    t.same([...asked.bytes], [0xff, 0]);
  }
  t.match(await ask("HEAD /v1/kv/app/a"), { status: 200, headers: { etag: '"1"' }, text: "" });
  t.match(await ask("HEAD /v1/kv/none"), { status: 404 });
});

t.test("conditional reads report an unchanged record and a failed precondition", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("PUT /v1/kv/a", { body: "1" });
  const get = async (headers: Record<string, string>) => (await ask("GET /v1/kv/a", { headers })).status;
  for (const tags of ['"1"', 'W/"1"', '"7", "1"', "*"])
    t.equal(await get({ "if-none-match": tags }), 304, tags);
  for (const tags of ['"2"', '"x"', '"01x"']) t.equal(await get({ "if-none-match": tags }), 200, tags);
  t.equal(await get({ "if-match": '"1"' }), 200);
  t.equal(await get({ "if-match": '"2"' }), 412);
  t.equal(await get({ "if-match": 'W/"1"' }), 412, "a weak tag is never strong enough");
  t.equal(await get({ "if-none-match": "1" }), 400);
});

t.test("entity tags differ by form, and by all that is shown", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("PUT /v1/kv/a?ttl=1h", { body: "1" });
  const raw = { accept: "application/octet-stream" };
  const tagOf = async (headers: Record<string, string>) =>
    String((await ask("GET /v1/kv/a", { headers })).headers["etag"]);
  const [json, bytes] = [await tagOf({}), await tagOf(raw)];
  const status = async (headers: Record<string, string>) => (await ask("GET /v1/kv/a", { headers })).status;
  t.equal(await status({ ...raw, "if-none-match": json }), 200);
  t.equal(await status({ "if-none-match": bytes }), 200);
  t.equal(await status({ ...raw, "if-none-match": bytes }), 304);
  await ask("PATCH /v1/kv/a", { body: '{"ttl":"2h"}', headers: { "content-type": "application/json" } });
  t.equal(await status({ "if-none-match": json }), 200, "it lives longer than was told");
  t.equal(await status({ ...raw, "if-none-match": bytes }), 304, "the value is the same");
  t.match(await ask("PUT /v1/kv/a", { body: "2", headers: { "if-match": json } }), { status: 200 });
  t.match(await ask("PUT /v1/kv/a", { body: "3", headers: { "if-match": bytes } }), { status: 412 });
});

t.test("a path names every key, byte for byte", async (t) => {
  const { ask } = simulatedGateway(t);
  const paths = [
    "%ff",
    "%00",
    "a%2Fb",
    "a//b",
    "a+b",
    "a%20b",
    "..%2F..",
    "__proto__",
    "x%2Fhistory",
    "%E2%82%AC",
    ";x=1",
  ];
  for (const [index, path] of paths.entries()) {
    t.equal(
      (await ask(`PUT /v1/kv/${path}`, { body: `${index}` })).status,
      path === "a//b" ? 201 : 201,
      path,
    );
    t.equal((await ask(`GET /v1/kv/${path}?raw`)).text, `${index}`, path);
  }
  t.equal((await ask("GET /kv/keys")).json["count"], paths.length);
  t.equal((await ask("GET /v1/kv/a/b?raw")).text, "2", "a slash and its code are the same");
  t.match(await ask("GET /v1/kv/%zz"), { status: 400, json: { detail: /two hexadecimal digits/ } });
  t.match(await ask("GET /v1/kv/"), { status: 400, json: { detail: /key is empty/ } });
  t.match(await ask(`GET /v1/kv/${"%ff".repeat(1921)}`), {
    status: 413,
    json: { limit: 1920, actual: 1921 },
  });
});

t.test("a least revision that is no whole number is refused, not ignored", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("PUT /v1/kv/a", { body: "1" });
  const get = (revision: string) => ask("GET /v1/kv/a", { headers: { "kvd-min-revision": revision } });
  t.match(await get("1"), { status: 200 });
  for (const bad of ["-1", "1.5", '"1"', `${2 ** 53}`])
    t.match(
      await get(bad),
      { status: 400, json: { detail: /Kvd-Min-Revision: .* expected a revision/ } },
      bad,
    );
});

t.test("with a least revision in both the query and the header, the higher one counts", async (t) => {
  const query = { choice: () => undefined, duration: () => undefined, integer: () => 5 };
  const least = (header: string) =>
    readOptionsOf({ query, headers: { "kvd-min-revision": header } } as unknown as Input, "stale")
      .minRevision;
  t.same(["3", "9", "junk"].map(least), [5, 9, 5]);
});

t.test("the 404 for an absent key has a revision to watch from", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("PUT /v1/kv/a", { body: "1" });
  for (const request of ["GET /v1/kv/b", "HEAD /v1/kv/b", "GET /kv/get?key=b", "DELETE /v1/kv/b"] as const)
    t.match(await ask(request), { status: 404, headers: { "kvd-revision": "1" } }, request);
});
