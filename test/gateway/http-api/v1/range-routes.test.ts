import t from "tap";
import { RANGE_ROUTES } from "../../../../src/gateway/http-api/v1/range-routes.ts";
import { command, put } from "../../../framework/fixtures/test-state.ts";
import type { Ask } from "../simulated-gateway.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

async function filled(ask: Ask, count: number): Promise<readonly string[]> {
  const keys = Array.from({ length: count }, (_, index) => `k/${String(index).padStart(5, "0")}`);
  const items = Object.fromEntries(keys.map((key) => [key, `value of ${key}`]));
  await ask("POST /kv/set-multi", { body: JSON.stringify(items) });
  return keys;
}

t.test("a range is paginated, and each page links to the next", async (t) => {
  const { ask } = simulatedGateway(t);
  t.equal(RANGE_ROUTES.length, 2);
  const keys = await filled(ask, 25);
  await ask("POST /kv/set?key=k0&value=beyond");
  const found: unknown[] = [];
  let next: unknown = "/v1/kv?prefix=k/&limit=10";
  for (let pages = 0; next !== null; pages++) {
    t.ok(pages < 4, "it comes to an end");
    const { json } = await ask(`GET ${next}`);
    for (const item of json["items"] as { key: string; value: string; ttl_ms: null }[]) {
      t.match(item, { value: `value of ${item.key}`, ttl_ms: null, revision: 1 });
      found.push(item.key);
    }
    next = json["next"];
  }
  t.same(found, keys);
  t.match((await ask("GET /v1/kv?start=k/00010&end=k/00012&keys_only")).json, {
    items: [{ key: "k/00010" }, { key: "k/00011" }],
    count: 2,
    more: false,
    next: null,
  });
  t.same((await ask("GET /v1/kv?prefix=k/&count_only")).json, { count: 25, revision: 2 });
  t.match(await ask("GET /v1/kv?prefix=k/&start=a"), { status: 400 });
});

t.test("a historical range keeps its revision across pages, including keys deleted since", async (t) => {
  const { ask } = simulatedGateway(t);
  const keys = await filled(ask, 25);
  await ask("POST /kv/set?key=k/00003&value=changed");
  await ask("DELETE /v1/kv?start=k/00010&end=k/00020&confirm=10");
  await ask("POST /kv/set?key=k/00002b&value=later");
  const found: unknown[] = [];
  let next: unknown = "/v1/kv?prefix=k/&limit=10&revision=1";
  for (let pages = 0; next !== null; pages++) {
    t.ok(pages < 4, "it comes to an end");
    const { json } = await ask(`GET ${next}`);
    for (const item of json["items"] as { key: string; value: string; revision: number }[]) {
      t.match(item, { value: `value of ${item.key}`, revision: 1 });
      found.push(item.key);
    }
    next = json["next"];
  }
  t.same(found, keys);
  t.same((await ask("GET /v1/kv?prefix=k/&count_only&revision=2")).json, { count: 25, revision: 4 });
  t.same((await ask("GET /v1/kv?prefix=k/&count_only&revision=3")).json, { count: 15, revision: 4 });
  const headers = { accept: "application/x-ndjson" };
  const lines = await ask("GET /v1/kv?start=k/00002&end=k/00004&revision=2&keys_only", { headers });
  t.equal(lines.text.match(/\n/g)?.length, 2);
  t.match(await ask("GET /v1/kv?prefix=k/&revision=5"), { status: 400, json: { code: "bad_request" } });
  t.match(await ask("GET /v1/kv?prefix=k/&revision=0"), { status: 400 });
  t.match(await ask("GET /kv/keys?prefix=k/&revision=1"), { status: 400 });
});

t.test("a compacted range reports the oldest available revision", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const client = world.client();
  await filled(ask, 5);
  await ask("POST /kv/set?key=k/00003&value=changed");
  await world.resolve(client.compact(1));
  t.match(await ask("GET /v1/kv?prefix=k/&revision=1"), { status: 200, json: { count: 5 } });
  await world.resolve(client.compact(2));
  client.close();
  t.match(await ask("GET /v1/kv?prefix=k/&revision=1"), {
    status: 410,
    json: { code: "compacted", oldest: 3 },
  });
  t.match(await ask("GET /v1/kv?prefix=k/&revision=1", { headers: { accept: "application/x-ndjson" } }), {
    status: 410,
  });
  t.match(await ask("GET /v1/kv?prefix=k/&revision=2"), { status: 200, json: { count: 5 } });
});

t.test("a streamed range is complete, and hides its pages", async (t) => {
  const { ask, nodes } = simulatedGateway(t);
  const keys = await filled(ask, 2_500);
  const headers = { accept: "application/x-ndjson" };
  const told = await ask("GET /v1/kv?prefix=k/", { headers });
  t.match(told.headers, { "content-type": "application/x-ndjson", "kvd-consistency": "linearizable" });
  const lines = told.text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as { key: string; value: string });
  t.same(
    lines.map(({ key }) => key),
    keys,
  );
  t.equal(lines.at(-1)?.value, "value of k/02499");
  const asked = nodes.flatMap(({ received }) => received).filter(({ kind }) => kind === "range");
  t.ok(asked.length >= 3, "page after page");
  t.equal(
    (await ask("GET /v1/kv?prefix=k/&limit=1200&keys_only", { headers })).text.match(/\n/g)?.length,
    1200,
  );
  t.equal((await ask("GET /v1/kv?prefix=none", { headers })).text, "");
});

t.test("a failed stream ends with the reason, and does not look complete", async (t) => {
  const { ask, nodes } = simulatedGateway(t);
  await filled(ask, 1_500);
  let ranges = 0;
  for (const node of nodes)
    node.intercept = (request) => (request.kind === "range" && ++ranges > 1 ? "drop" : undefined);
  const headers = { accept: "application/x-ndjson" };
  const answer = await ask("GET /v1/kv?prefix=k/&timeout=500ms", { headers }).catch(
    (error: unknown) => error,
  );
  t.ok(answer instanceof Error, "the answer is cut off");
  ranges = 1;
  t.match(await ask("GET /v1/kv?prefix=k/&timeout=500ms", { headers }), { status: 503 });
});

t.test("a range is deleted only if it matches what was confirmed", async (t) => {
  const { ask, world } = simulatedGateway(t);
  await filled(ask, 5);
  t.same((await ask("DELETE /v1/kv?prefix=k/&dry_run=true")).json, { count: 5, revision: 1 });
  for (const line of [
    "",
    "?prefix=k/",
    "?confirm=5",
    "?prefix=k/&confirm=5&dry_run",
    "?prefix=k/&confirm=-1",
  ])
    t.match(await ask(`DELETE /v1/kv${line}`), { status: 400 }, line);
  t.match(await ask("DELETE /v1/kv?prefix=k/&confirm=4"), {
    status: 409,
    json: { code: "condition_failed", conflict: { kind: "count", count: 5 } },
  });
  t.equal(world.revision, 1);
  t.same((await ask("DELETE /v1/kv?start=k/00001&end=k/00003&confirm=2")).json, { deleted: 2, revision: 2 });
  t.same((await ask("DELETE /v1/kv?prefix=&confirm=3")).json, { deleted: 3, revision: 3 });
});

t.test("a stream declares UTF-8, and has no line break inside a line", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("PUT /v1/kv/a", { body: "ü\u0085\u2028\u2029" });
  const { headers, text } = await ask("GET /v1/kv?prefix=a", { headers: { accept: "application/x-ndjson" } });
  t.equal(headers["content-type"], "application/x-ndjson; charset=utf-8");
  t.match(text, "ü\\u0085\\u2028\\u2029");
});

t.test("a stream shows the state at its first line", async (t) => {
  const { ask, world, nodes } = simulatedGateway(t);
  const client = world.client();
  for (const key of ["a", "b", "c"]) await world.resolve(client.put(key, "old"));
  let pages = 0;
  for (const node of nodes)
    node.intercept = ({ kind }) => {
      if (kind === "range" && ++pages === 2)
        world.apply(command(put("c", "new"), { sequence: 1, deadlineMs: 2 ** 50 }));
      return undefined;
    };
  const { text } = await ask("GET /v1/kv?max_bytes=1", { headers: { accept: "application/x-ndjson" } });
  t.same(text.match(/old|new/g), ["old", "old", "old"]);
  t.equal(world.revision, 4);
});
