import t from "tap";
import { SIMPLE_READS } from "../../../../src/gateway/http-api/simple/simple-reads.ts";
import { command, put } from "../../../framework/fixtures/test-state.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

t.test("a key is read by name, with all its metadata", async (t) => {
  const { ask } = simulatedGateway(t);
  t.same(
    SIMPLE_READS.map(({ path }) => path),
    ["/kv/keys", "/kv/get"],
  );
  await ask("POST /kv/set?key=app/a&value=1&ttl=30s");
  const told = await ask("GET /kv/get?key=app/a");
  t.match(told, {
    status: 200,
    headers: { "kvd-revision": "1", "kvd-consistency": "linearizable", "kvd-leader": "n1" },
    json: { key: "app/a", value: "1", revision: 1, create_revision: 1, version: 1, lease: null },
  });
  t.ok(Number(told.json["ttl_ms"]) > 20_000 && Number(told.json["ttl_ms"]) <= 30_000);
  t.match(await ask("GET /kv/get?key=app/a&consistency=sequential"), {
    status: 200,
    headers: { "kvd-consistency": "sequential" },
  });
  t.match(await ask("GET /kv/get?key=app/a&consistency=stale&max_staleness=5s"), {
    status: 200,
    json: { value: "1" },
  });
  t.match(await ask("GET /kv/get?key=app/a&min_revision=1"), { status: 200 });
  t.match(await ask("GET /kv/get?key=none"), {
    status: 404,
    headers: { "content-type": /^application\/problem\+json/ },
    json: { code: "not_found", outcome: "not_applied", retryable: false, status: 404 },
  });
});

t.test("binary data travels as explicit base64", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("POST /kv/set?key_b64=%2FwA%3D", { body: Uint8Array.of(0xfe, 0) });
  const { json } = await ask("GET /kv/get?key_b64=_wA");
  t.match(json, { key_b64: "/wA=", value_b64: "/gA=" });
  t.notOk("key" in json || "value" in json);
  await ask("POST /kv/set?key=%00&value=nul");
  t.match(await ask("GET /kv/get?key=%00"), { status: 200, json: { key: "\0", value: "nul" } });
  t.same((await ask("GET /kv/keys")).json["keys"], ["\0", { key_b64: "/wA=" }]);
  t.same((await ask("GET /kv/keys?encoding=base64")).json["keys_b64"], ["AA==", "/wA="]);
});

t.test("keys are paginated, and the pages cover all of them", async (t) => {
  const { ask } = simulatedGateway(t);
  const items = Object.fromEntries(Array.from({ length: 25 }, (_, index) => [`k/${index + 10}`, "x"]));
  await ask("POST /kv/set-multi", { body: JSON.stringify({ ...items, other: "y" }) });
  const first = await ask("GET /kv/keys?prefix=k/&limit=20");
  t.match(first.json, { count: 20, more: true, revision: 1 });
  t.match(first.headers, { "kvd-consistency": "sequential" });
  const last = (first.json["keys"] as string[]).at(-1);
  const second = await ask(`GET /kv/keys?prefix=k/&limit=20&after=${last}`);
  t.match(second.json, { count: 5, more: false });
  t.same([...(first.json["keys"] as []), ...(second.json["keys"] as [])], Object.keys(items));
  const text = await ask("GET /kv/keys?prefix=k/&limit=2", { headers: { accept: "text/plain" } });
  t.equal(text.text, "k/10\nk/11\n");
});

for (const [line, detail] of [
  ["GET /kv/get", /no key specified/],
  ["GET /kv/get?key=", /the key is empty/],
  ["GET /kv/get?key=a&key=b", /key must not be specified more than once/],
  ["GET /kv/get?key=a&key_b64=YQ", /are mutually exclusive/],
  ["GET /kv/get?key=%ff", /not valid UTF-8; pass binary data as key_b64/],
  ["GET /kv/get?key=%ed%a0%80", /not valid UTF-8/],
  ["GET /kv/get?key=%zz", /two hexadecimal digits/],
  ["GET /kv/get?key_b64=%%", /two hexadecimal digits/],
  ["GET /kv/get?key_b64=a", /not valid base64/],
  ["GET /kv/get?kee=a", /did you mean key/],
  ["GET /kv/get?key=a&__proto__=x", /'__proto__' is not a parameter/],
  ["GET /kv/get?key=a&consistency=strong", /one of linearizable, sequential, stale/],
  ["GET /kv/get?key=a&max_staleness=1s", /requires consistency=stale/],
  ["GET /kv/get?key=a&timeout=0s", /from 1ms to/],
  ["GET /kv/get?key=a&timeout=-1s", /from 1ms to/],
  ["GET /kv/get?key=a&timeout=9999h", /from 1ms to/],
  ["GET /kv/keys?limit=0", /from 1 to 10000/],
  ["GET /kv/keys?limit=1e3", /from 1 to 10000/],
] as const) {
  t.test(`${line} is refused with the reason`, async (t) => {
    const { ask } = simulatedGateway(t);
    t.match(await ask(line), { status: 400, json: { code: "bad_request", outcome: "not_applied", detail } });
  });
}

t.test("the key's limit is 1,920 bytes", async (t) => {
  const { ask } = simulatedGateway(t);
  t.match(await ask(`GET /kv/get?key=${"k".repeat(1920)}`), { status: 404 });
  const told = await ask(`GET /kv/get?key=${"k".repeat(1921)}`);
  t.match(told, { status: 413, json: { code: "too_large", limit: 1920, actual: 1921 } });
});

t.test("HEAD tells whether there is a key", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("POST /kv/set?key=a&value=1");
  t.match(await ask("HEAD /kv/get?key=a"), { status: 200, text: "" });
  t.match(await ask("HEAD /kv/get?key=b"), { status: 404 });
  t.match(await ask("HEAD /kv/keys"), { status: 200, text: "" });
});

t.test("after never widens a prefix", async (t) => {
  const { ask } = simulatedGateway(t);
  await ask("POST /kv/set-multi", { body: '{"b":"1","c/1":"2"}' });
  t.match((await ask("GET /kv/keys?prefix=c/&after=a")).json, { keys: ["c/1"], count: 1 });
});

t.test("the text form lists all keys unless it has a limit", async (t) => {
  const { ask, world } = simulatedGateway(t);
  const client = world.client();
  for (const part of "abc")
    await world.resolve(
      client.putAll(Array.from({ length: 3_500 }, (_, at) => [`${part}${at}`, ""] as const)),
    );
  const { text } = await ask("GET /kv/keys", { headers: { accept: "text/plain" } });
  t.equal(new Set(text.trimEnd().split("\n")).size, 10_500);
});

t.test("a list of several pages shows one state, and its text form says when it is cut", async (t) => {
  const { ask, world, nodes } = simulatedGateway(t);
  const client = world.client();
  const long = Array.from({ length: 700 }, (_, at) => [`m${at}`.padEnd(1_900, "x"), ""] as const);
  await world.resolve(client.putAll([["a", ""], ...long]));
  let pages = 0;
  for (const node of nodes)
    node.intercept = ({ kind }) => {
      if (kind === "range" && ++pages === 2)
        world.apply(command(put("z", ""), { sequence: 1, deadlineMs: 2 ** 50 }));
      return undefined;
    };
  t.match((await ask("GET /kv/keys")).json, { count: 701, more: false, revision: 1 });
  t.equal(world.revision, 2);
  const headers = { accept: "text/plain" };
  t.equal((await ask("GET /kv/keys?limit=701", { headers })).headers["kvd-more"], "true");
  t.equal((await ask("GET /kv/keys?limit=702", { headers })).headers["kvd-more"], undefined);
});
