import { type ClientRequest, request } from "node:http";
import type { AddressInfo } from "node:net";
import t, { type Test } from "tap";
import { PASS_COST, WORK_COSTS } from "../../../src/core/admission/intake.ts";
import { CAPACITY_BYTES } from "../../../src/core/admission/uploads.ts";
import { JsonTokens } from "../../../src/core/kv/arguments/json-tokens.ts";
import { acceptAnonymous } from "../../../src/gateway/http-api/access/access.ts";
import { simulatedGateway } from "./simulated-gateway.ts";

const PASS_REQUESTS = PASS_COST / WORK_COSTS.request;
const LARGE_BYTES = 2 ** 20;
const SHARE = CAPACITY_BYTES / 2 / LARGE_BYTES;

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await new Promise(setImmediate);
  await new Promise(setImmediate);
}

/** A gateway whose time and passes stand still until the test moves them. */
function setUp(t: Test) {
  const seen = { arrived: 0, begun: [] as string[] };
  const simulated = simulatedGateway(t, (credentials) => {
    seen.arrived++;
    return acceptAnonymous(credentials);
  });
  simulated.gateway.app.addHook("preParsing", async ({ url }) => void seen.begun.push(url));
  const pass = (ms: number) => simulated.world.run(ms);
  return { ...simulated, seen, pass };
}

/** Fills a sender's share with uploads that send only their heads. */
async function withStalledUploads(t: Test) {
  const stalled: ClientRequest[] = [];
  const parts = setUp(t);
  const { host, port } = await parts.gateway.listen({ host: "127.0.0.1", port: 0 });
  const stall = async (path: string): Promise<ClientRequest> => {
    const headers = { "content-length": LARGE_BYTES };
    const upload = request({ host, port, method: "PUT", path, headers, agent: false }).on("error", () => {});
    const arrived = parts.seen.arrived;
    stalled.push(upload);
    upload.flushHeaders();
    await until(() => parts.seen.arrived > arrived);
    await parts.pass(1);
    return upload;
  };
  t.teardown(() => parts.gateway.app.server.closeAllConnections());
  for (let index = 0; index < SHARE; index++) await stall("/v1/kv/stalled");
  return { ...parts, stall, stalled };
}

t.test("a pass begins only a few requests, and a renewal overtakes the writes of its sender", async (t) => {
  const { gateway, world, seen } = setUp(t);
  const urls = [...Array.from({ length: 100 }, () => "/v1/kv/a"), "/v1/leases/1/keepalive"];
  const answers = Promise.all(urls.map((url) => gateway.app.inject({ method: "PUT", url })));
  await until(() => seen.arrived === urls.length);
  t.equal(seen.begun.length, PASS_REQUESTS);
  await world.resolve(answers);
  t.equal(seen.begun.indexOf("/v1/leases/1/keepalive"), PASS_REQUESTS + 1);
  t.equal(world.revision, 100);
});

t.test("a request with an unknown parameter gets a 400, also if it was queued", async (t) => {
  const { gateway, world } = setUp(t);
  const answers = Array.from({ length: 3 * PASS_REQUESTS }, () => gateway.app.inject("/v1/kv/a?color=red"));
  const statuses = (await world.resolve(Promise.all(answers))).map(({ statusCode }) => statusCode);
  t.strictSame(new Set(statuses), new Set([400]));
});

t.test("a large body without capacity is refused unread, and a small one does not wait", async (t) => {
  const { ask, seen, world } = await withStalledUploads(t);
  t.match(await ask("PUT /v1/kv/large?timeout=100ms", { body: new Uint8Array(LARGE_BYTES) }), {
    status: 503,
    headers: { "retry-after": "1" },
    json: { code: "overloaded", outcome: "not_applied" },
  });
  t.equal(seen.begun.length, SHARE);
  await ask("PUT /v1/kv/small?timeout=100ms", { body: "1" });
  t.equal(world.revision, 1);
});

t.test("a caller that leaves frees its capacity for the next", async (t) => {
  const { seen, stall, stalled } = await withStalledUploads(t);
  await stall("/v1/kv/next");
  t.equal(seen.begun.length, SHARE);
  stalled[0]?.destroy();
  await until(() => seen.begun.length > SHARE);
  t.same(seen.begun.slice(SHARE), ["/v1/kv/next"]);
});

t.test("a request that was served frees its capacity", async (t) => {
  const { ask, world } = setUp(t);
  const body = new Uint8Array(LARGE_BYTES);
  for (let index = 0; index <= SHARE; index++) await ask("PUT /v1/kv/a?timeout=1s", { body });
  t.equal(world.revision, SHARE + 1);
});

t.test("large bodies are parsed one after the other, except those whose client has gone", async (t) => {
  const { gateway, world } = setUp(t);
  const { step } = JsonTokens.prototype;
  const parsed: JsonTokens[] = [];
  t.capture(JsonTokens.prototype, "step", function (this: JsonTokens) {
    if (parsed.at(-1) !== this) parsed.push(this);
    return step.call(this);
  });
  gateway.app.addHook("preHandler", async ({ headers, socket }) => {
    if (headers.from === "gone") Object.assign(socket, { destroyed: true });
  });
  const payload = Object.fromEntries(Array.from({ length: 5_000 }, (_, key) => [key, "x".repeat(100)]));
  const post = (from: string) =>
    gateway.app.inject({ method: "POST", url: "/kv/set-multi", headers: { from }, payload });
  await world.resolve(Promise.all(["a", "gone", "b", "c"].map(post)));
  t.same([parsed.length, world.revision], [3, 3]);
});

t.test("a request that has waited beyond its timeout is refused", async (t) => {
  const { gateway, world, seen } = setUp(t);
  const put = () => gateway.app.inject({ method: "PUT", url: "/v1/kv/a?timeout=1s" });
  const answers = Promise.all(Array.from({ length: 3 * PASS_REQUESTS }, put));
  await until(() => seen.arrived === 3 * PASS_REQUESTS);
  world.stall(2_000);
  t.match((await world.resolve(answers)).at(-1)?.json(), { status: 503, code: "overloaded" });
  t.equal(seen.begun.length, PASS_REQUESTS);
});

t.test("a body in chunks waits for capacity, unless it has arrived whole", async (t) => {
  const { gateway, seen, pass } = await withStalledUploads(t);
  const { address: host, port } = gateway.app.server.address() as AddressInfo;
  const put = (path: string) =>
    request({ host, port, method: "PUT", path, agent: false }).on("error", () => {});
  put("/v1/kv/open").write("1");
  put("/v1/kv/whole").setHeader("transfer-encoding", "chunked").end("1");
  await until(() => seen.arrived === SHARE + 2);
  await pass(1);
  t.same(seen.begun.slice(SHARE), ["/v1/kv/whole"]);
});
