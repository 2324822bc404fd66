// The rules of a stream of watches, in simulated time. So a missing response fails a test instead of stalling it.
import { PassThrough } from "node:stream";
import t, { type Test } from "tap";
import { BOUNDS, Bound } from "../../../../../src/core/base/bounds.ts";
import { failure } from "../../../../../src/core/base/errors.ts";
import { watchService } from "../../../../../src/gateway/etcd/services/watch-service.ts";
import { NodePort } from "../../../../../src/gateway/port/node-port.ts";
import type {
  WatchRequest,
  WatchResponse,
} from "../../../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../../../src/system/etcd-protocol/schema.ts";
import { eventTexts, under } from "../../../../framework/etcd/watcher.ts";
import { bytes, SimulatedEtcdApi, sent } from "../simulated-etcd-api.ts";

function linesOf(response: Sparse<WatchResponse>): string[] {
  const { created, canceled, cancelReason, compactRevision, events, header } = response;
  if (canceled) return [cancelReason || `compacted below ${compactRevision}`];
  if (created) return ["created"];
  return events?.length ? eventTexts(response) : [`progress ${header?.revision}`];
}

/** Returns a function that sends requests, lets a moment pass, and returns all that has arrived since its last call. */
function openStream(t: Test, api: SimulatedEtcdApi, service = watchService(api.gateway)) {
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const input = new PassThrough({ objectMode: true });
  const lines: string[] = [];
  const read = async (): Promise<void> => {
    for await (const response of service.Watch(input, { ...api.call(), signal: ending.signal }))
      lines.push(...linesOf(sent("WatchResponse", response)));
  };
  read().catch((error: Error) => lines.push(`ended: ${error.message}`));
  const send = (request: Sparse<WatchRequest>) => input.write(sent("WatchRequest", request));
  const exchange = async (...requests: Sparse<WatchRequest>[]): Promise<string[]> => {
    for (const request of requests) send(request);
    await api.cluster.runFor(2000);
    return lines.splice(0);
  };
  return Object.assign(exchange, { send, lines });
}

t.test("a watch gets each change of its own keys once, from its start on", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "a/1=early", "a/1=past");
  const exchange = openStream(t, api);
  t.same(await exchange({ createRequest: { ...under("a"), startRevision: 3 } }), ["created", "PUT a/1=past"]);
  await exchange({ createRequest: under("c") });
  for (const value of ["1", "2"]) {
    await api.wait(api.client.putAll(["a/1", "b/1"].map((key) => [key, value])));
    t.same(await exchange(), [`PUT a/1=${value}`]);
  }
});

t.test("a watch starts at the floor, but not below it", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "a/1=1", "a/1=2");
  await api.ask("KV.Compact", { revision: 3 });
  const exchange = openStream(t, api);
  t.same(await exchange({ createRequest: { ...under("a"), startRevision: 2 } }), [
    "created",
    "compacted below 3",
  ]);
  t.same(await exchange({ createRequest: { ...under("a"), startRevision: 3 } }), ["created", "PUT a/1=2"]);
});

t.test("a watch needs the right to read its keys", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  api.rights = { id: "app", role: "read-only", prefix: bytes("a/") };
  t.match(await openStream(t, api)({ createRequest: under("b") }), ["permission denied"]);
});

t.test("progress waits for the events up to its revision", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  const exchange = openStream(t, api);
  api.intercept = ({ kind }) => (kind === "watch" ? failure("overloaded", "not_applied", "busy") : undefined);
  await exchange({ createRequest: under("a") });
  await api.wait(api.client.put("a/1", "1"));
  t.same(await exchange({ progressRequest: {} }), []);
  api.intercept = () => undefined;
  t.same(await exchange(), ["PUT a/1=1", "progress 2"]);
});

for (const code of ["no_leader", "overloaded"] as const) {
  t.test(`a stream outlasts a long time of ${code}`, async (t) => {
    const api = await SimulatedEtcdApi.with(t, "a/1=1");
    const exchange = openStream(t, api);
    api.intercept = () => failure(code, "not_applied", "not now");
    await exchange({ progressRequest: {} }, { createRequest: { ...under("a"), startRevision: 2 } });
    await api.cluster.runFor(12_000);
    api.intercept = () => undefined;
    t.same(await exchange(), ["progress 2", "created", "PUT a/1=1"]);
  });
}

t.test("watches with long backlogs take turns", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  const keys = Array.from({ length: 600 }, (_, at) => `${at % 2 === 0 ? "a" : "b"}/${at}`);
  for (const value of "123456") await api.wait(api.client.putAll(keys.map((key) => [key, value])));
  const requests = ["a", "b"].map((name) => ({ createRequest: { ...under(name), startRevision: 2 } }));
  const lines = await openStream(t, api)(...requests);
  const order = lines.map((line) => /^PUT (.)/.exec(line)?.[1] ?? "").join("");
  t.equal(order.length, 3600);
  t.match(order.replaceAll(/(.)\1+/g, "$1"), /abab/);
});

const HOSTS = Array.from({ length: 60 }, (_, at) => `host/${at}`);

/** Each host's key is put at revisions 2 to 4. A watch for each then resumes on its own stream. Returns the reads of the history. */
async function resumeHosts(t: Test, startOf: (index: number) => number, failsShared = false) {
  const api = await SimulatedEtcdApi.with(t);
  const putAll = (value: number) =>
    api.wait(api.client.putAll(HOSTS.map((host) => [`${host}/k`, `${value}`])));
  for (const revision of [2, 3, 4]) await putAll(revision);
  const reads = { own: 0, shared: 0 };
  api.intercept = ({ kind, inParts, start }) => {
    if (kind !== "watch" || inParts) return undefined;
    const isShared = !/\d\/$/.test(Buffer.from(start as Uint8Array).toString());
    reads[isShared ? "shared" : "own"]++;
    return isShared && failsShared ? failure("overloaded", "not_applied", "busy") : undefined;
  };
  const service = watchService(api.gateway);
  const streams = HOSTS.map(() => openStream(t, api, service));
  for (const [index, host] of HOSTS.entries())
    streams[index]?.send({ createRequest: { ...under(host), startRevision: startOf(index) } });
  await api.cluster.runFor(100);
  await putAll(5);
  await api.cluster.runFor(2000);
  const expected = HOSTS.map((host, index) => [
    "created",
    ...[2, 3, 4, 5].filter((revision) => revision >= startOf(index)).map((value) => `PUT ${host}/k=${value}`),
  ]);
  t.same(
    streams.map(({ lines }) => lines),
    expected,
  );
  return reads;
}

t.test("many resuming watches share a read of the history, and each gets its own changes once", async (t) => {
  const { own, shared } = await resumeHosts(t, (index) => 4 - (index % 3));
  t.ok(own + shared < HOSTS.length / 4, `${own} own and ${shared} shared reads`);
});

t.test("if the shared read fails, each watch reads its own changes", async (t) => {
  const { own, shared } = await resumeHosts(t, () => 2, true);
  t.equal(own, HOSTS.length);
  t.ok(shared > 0 && shared < 5, `${shared} shared reads`);
});

t.test("so it does if the changes do not fit into the feed", async (t) => {
  const bounds = { ...BOUNDS, etcdRecentBytes: new Bound(20_000) };
  const { get } = Object.getOwnPropertyDescriptor(NodePort.prototype, "bounds") ?? {};
  Object.defineProperty(NodePort.prototype, "bounds", { get: () => bounds });
  t.teardown(() => void Object.defineProperty(NodePort.prototype, "bounds", { ...(get && { get }) }));
  const { own, shared } = await resumeHosts(t, () => 2);
  t.ok(own >= HOSTS.length && shared > 0 && shared < 5, `${own} own and ${shared} shared reads`);
});
