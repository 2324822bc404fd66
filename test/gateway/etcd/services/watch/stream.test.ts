// The rules of a stream of watches, in simulated time. So a missing response fails a test instead of stalling it.
import { PassThrough } from "node:stream";
import t, { type Test } from "tap";
import { failure } from "../../../../../src/core/base/errors.ts";
import { watchService } from "../../../../../src/gateway/etcd/services/watch-service.ts";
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
function openStream(t: Test, api: SimulatedEtcdApi) {
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const input = new PassThrough({ objectMode: true });
  const service = watchService(api.gateway);
  const lines: string[] = [];
  const read = async (): Promise<void> => {
    for await (const response of service.Watch(input, { ...api.call(), signal: ending.signal }))
      lines.push(...linesOf(sent("WatchResponse", response)));
  };
  read().catch((error: Error) => lines.push(`ended: ${error.message}`));
  return async (...requests: Sparse<WatchRequest>[]): Promise<string[]> => {
    for (const request of requests) input.write(sent("WatchRequest", request));
    await api.cluster.runFor(2000);
    return lines.splice(0);
  };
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
