// The gateway's memory, with a real node in virtual time.
import { PassThrough } from "node:stream";
import t from "tap";
import { Account } from "../../../src/core/admission/account.ts";
import {
  GatewayMemory,
  RESPONSE_BYTES_MAX,
  SENDER_PART,
  SHARED_BYTES_MAX,
} from "../../../src/core/admission/gateway-memory.ts";
import { txn } from "../../../src/gateway/etcd/services/txn.ts";
import { watchService } from "../../../src/gateway/etcd/services/watch-service.ts";
import { encode } from "../../../src/system/etcd-protocol/codec.ts";
import { bytes, SimulatedEtcdApi, sent } from "../etcd/services/simulated-etcd-api.ts";

const VALUE = "x".repeat(300_000);

/** A node with a large and a small value. Another request holds all memory. */
async function withFullMemory(t: Parameters<typeof SimulatedEtcdApi.with>[0]) {
  const api = await SimulatedEtcdApi.with(t, `large=${VALUE}`, "small=1");
  const shared = new GatewayMemory();
  const open = () => new Account(shared, { sender: "", copies: 4 });
  const holder = open();
  holder.answers.charge(RESPONSE_BYTES_MAX / 4);
  const client = (memory = open()) => api.gateway.client.onBehalfOf({ memory: memory.answers });
  const call = (memory = open()) => ({
    ...api.call(),
    memory,
    port: api.gateway.port.with({ memory: memory.answers }),
    options: { ...api.call().options, memory: memory.answers },
  });
  /** Checks that the promise settles only after the memory is free. */
  const afterRelease = async <Value>(promise: Promise<Value>): Promise<Value> => {
    let isSettled = false;
    void promise.finally(() => {
      isSettled = true;
    });
    await api.cluster.runFor(500);
    t.same([isSettled, shared.hasWaiters], [false, true], "it waits");
    holder.close();
    return api.wait(promise);
  };
  return { api, shared, open, client, call, afterRelease };
}

t.test("a large read waits for memory, while small requests go on", async (t) => {
  const { api, client, afterRelease } = await withFullMemory(t);
  const large = client().getText("large");
  t.equal(await api.wait(client().getText("small")), "1");
  await api.wait(client().txn({ do: [{ get: "small" }, { put: "other", value: VALUE }] }));
  t.equal(await afterRelease(large), VALUE);
});

t.test("a request that gets no memory in time fails as retryable, and has no effect", async (t) => {
  const { api, shared, client } = await withFullMemory(t);
  const failure = { code: "overloaded", outcome: "not_applied", retryable: true };
  t.match(
    await api.wait(
      client()
        .get("large")
        .catch((error) => error.failure),
    ),
    failure,
  );
  t.match(
    await api.wait(
      client()
        .delete("large", { previous: true })
        .catch((error) => error.failure),
    ),
    failure,
  );
  t.equal(await api.wait(api.client.getText("large")), VALUE);
  t.same([shared.hasWaiters, shared.heldBytes], [false, RESPONSE_BYTES_MAX]);
});

t.test("a write that returns a large value waits before it is applied, and is applied once", async (t) => {
  const { client, open, afterRelease } = await withFullMemory(t);
  const memory = open();
  const { previous, version } = await afterRelease(client(memory).put("large", "2", { previous: true }));
  t.same([previous?.value.length, version], [VALUE.length, 2]);
  t.equal(Math.round(memory.heldBytes / VALUE.length), 4);
});

t.test("a watch and a history wait too", async (t) => {
  const { client, afterRelease } = await withFullMemory(t);
  const watch = client().watch({ key: "large", from: 2 });
  t.teardown(() => watch.close());
  const firsts = Promise.all([watch[Symbol.asyncIterator]().next(), client().history("large").next()]);
  t.match(await afterRelease(firsts), [{ value: { revision: 2 } }, { value: { revision: 2 } }]);
});

t.test("an etcd transaction whose first page has no room still gives each step its own keys", async (t) => {
  const { call, afterRelease } = await withFullMemory(t);
  const success = ["large", "small"].map((key) => ({ requestPut: { key: bytes(key), prevKv: true } }));
  const response = await afterRelease(txn(sent("TxnRequest", { success }), call()));
  const lengths = sent("TxnResponse", response).responses.map((one) => one.responsePut?.prevKv?.value.length);
  t.same(lengths, [VALUE.length, 1]);
});

t.test("a read-only etcd transaction gets each page once, although memory is full", async (t) => {
  const { api, call } = await withFullMemory(t);
  // The node sends no page after one of this size.
  await api.wait(api.client.put("large", VALUE.repeat(4)));
  const shared = new GatewayMemory();
  const open = () => new Account(shared, { sender: "", copies: 1 });
  // The first page fills the pool, and another response has left it already.
  const holder = open();
  holder.answers.charge(SENDER_PART * RESPONSE_BYTES_MAX - 1_000);
  shared.growing = open();
  const success = ["large", "small"].map((key) => ({ requestRange: { key: bytes(key) } }));
  const response = txn(sent("TxnRequest", { success }), call(open()));
  await api.cluster.runFor(500);
  t.ok(shared.hasWaiters);
  holder.close();
  const { responses } = sent("TxnResponse", await api.wait(response));
  t.same(
    responses.map((one) => `${one.responseRange?.kvs.map(({ key }) => Buffer.from(key))}`),
    ["large", "small"],
  );
});

t.test("a caller that has gone reads no more, but its writes go on", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "a=1");
  const port = api.gateway.port.with({ requester: { sender: "", connection: {}, isOver: true } });
  await t.rejects(api.wait(port.read({ kind: "get", key: bytes("a") })), /the caller disconnected/);
  await api.wait(
    txn(sent("TxnRequest", { success: [{ requestPut: { key: bytes("b") } }] }), { ...api.call(), port }),
  );
  t.same(await api.contents(), ["a=1", "b="]);
});

t.test("a stream that waits for changes holds no memory", async (t) => {
  const api = await SimulatedEtcdApi.with(t, `a=${VALUE.slice(0, 10_000)}`);
  const memory = new Account(new GatewayMemory(), { sender: "", copies: 4 });
  const watch = api.gateway.client
    .onBehalfOf({ memory: memory.reserve("last") })
    .watch({ key: "a", from: 2 });
  t.teardown(() => watch.close());
  const events = watch[Symbol.asyncIterator]();
  await api.wait(events.next());
  t.ok(memory.heldBytes > 40_000, "the page counts while it is read");
  void events.next();
  await api.cluster.runFor(100);
  t.equal(memory.heldBytes, 0);
});

t.test("an etcd watch waits before it copies a large change", async (t) => {
  const { api, call, afterRelease } = await withFullMemory(t);
  const [input, ending] = [new PassThrough({ objectMode: true }), new AbortController()];
  t.teardown(() => ending.abort());
  input.write(sent("WatchRequest", { createRequest: { key: bytes("large") } }));
  const stream = watchService(api.gateway).Watch(input, { ...call(), signal: ending.signal });
  const responses = stream[Symbol.asyncIterator]();
  await api.wait(responses.next());
  const next = responses.next();
  await api.wait(api.client.put("large", VALUE));
  t.ok(encode("WatchResponse", (await afterRelease(next)).value).length > VALUE.length);
});

t.test("an etcd watch whose revision exceeds the limit is canceled as compacted", async (t) => {
  const { api, call } = await withFullMemory(t);
  const [input, ending] = [new PassThrough({ objectMode: true }), new AbortController()];
  t.teardown(() => ending.abort());
  input.write(sent("WatchRequest", { createRequest: { key: bytes("large"), startRevision: 2 } }));
  const memory = new Account(new GatewayMemory(), { sender: "", copies: 4000 });
  const stream = watchService(api.gateway).Watch(input, { ...call(memory), signal: ending.signal });
  const responses = stream[Symbol.asyncIterator]();
  await api.wait(responses.next());
  t.match((await api.wait(responses.next())).value, { canceled: true, compactRevision: 3 });
});

t.test("each etcd watch counts with its keys, and is refused if it has no room", async (t) => {
  const { api, shared, call } = await withFullMemory(t);
  const [input, ending] = [new PassThrough({ objectMode: true }), new AbortController()];
  t.teardown(() => ending.abort());
  const responses = watchService(api.gateway)
    .Watch(input, { ...call(), signal: ending.signal })
    [Symbol.asyncIterator]();
  const ask = async (request: object) => {
    input.write(sent("WatchRequest", request));
    return (await api.wait(responses.next())).value;
  };
  const createRequest = { key: bytes("k".repeat(1_000)) };
  t.equal((await ask({ createRequest })).canceled, undefined);
  t.ok(shared.clientBytes > 2_000);
  const others = shared.count(SHARED_BYTES_MAX);
  t.match(await ask({ createRequest }), { canceled: true, cancelReason: /too many requests/ });
  others[Symbol.dispose]();
  await ask({ cancelRequest: { watchId: 0n } });
  t.equal(shared.clientBytes, 0);
});

t.test("the tree of a usage report counts, and the report is refused if it has no room", async (t) => {
  const { api, shared, open, client } = await withFullMemory(t);
  const memory = open();
  await api.wait(client(memory).usage({ keys: true }));
  t.ok(shared.clientBytes > 0);
  memory.close();
  t.equal(shared.clientBytes, 0);
  shared.count(SHARED_BYTES_MAX);
  t.match(
    await api.wait(
      client()
        .usage({ keys: true })
        .catch((error) => error),
    ),
    {
      failure: { code: "overloaded", retryable: true },
    },
  );
});

t.test("a response beyond the limit is refused at once", async (t) => {
  const { api, shared } = await withFullMemory(t);
  const memory = new Account(shared, { sender: "", copies: 4000 });
  t.match(
    await api.wait(
      api.gateway.client
        .onBehalfOf({ memory: memory.answers })
        .get("large")
        .catch((error) => error.failure),
    ),
    {
      code: "too_large",
      message: /request fewer keys/,
    },
  );
});
