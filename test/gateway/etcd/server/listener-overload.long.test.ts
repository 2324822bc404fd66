import { EventEmitter, once } from "node:events";
import { type ClientHttp2Session, connect, constants } from "node:http2";
import { setImmediate } from "node:timers/promises";
import t from "tap";
import { Account } from "../../../../src/core/admission/account.ts";
import {
  PIECE_BYTES,
  REQUEST_BYTES_MAX,
  RESPONSE_BYTES_MAX,
  SHARED_BYTES_MAX,
} from "../../../../src/core/admission/gateway-memory.ts";
import { CAPACITY_BYTES } from "../../../../src/core/admission/uploads.ts";
import { DEFAULT_TIMEOUT_MS } from "../../../../src/core/base/limits.ts";
import type { HttpExchange } from "../../../../src/gateway/etcd/server/exchange.ts";
import {
  CALLS_MAX,
  SHORT_STALL_MS,
  STALL_MS,
  STRANGER_CALLS_MAX,
} from "../../../../src/gateway/etcd/server/limits.ts";
import type { OpenCall } from "../../../../src/gateway/etcd/server/open-call.ts";
import type { EtcdCall } from "../../../../src/gateway/etcd/services/service.ts";
import { encode } from "../../../../src/system/etcd-protocol/codec.ts";
import type { EtcdError } from "../../../../src/system/etcd-protocol/errors.ts";
import { toJson } from "../../../../src/system/etcd-protocol/json-codec.ts";
import { METHODS } from "../../../../src/system/etcd-protocol/messages.generated.ts";
import { until } from "../../../framework/until.ts";
import { answerOf, openEtcdApi, PUT } from "./listener-fixture.ts";

t.test("a client that does not read stalls its stream, and is eventually dropped", async (t) => {
  const { etcd, world, calls, metric, isIdle } = await openEtcdApi(t);
  etcd.stream("Watch.Watch").send({ createRequest: { key: Buffer.from("flood") } });
  await until("the stream waits", async () => metric("held_bytes")! > 2 ** 20);
  for (let round = 0; round < 20; round++) await etcd.call("KV.Put", {});
  t.ok(world.sent < 8, `${world.sent} MiB were sent`);
  await until("the stream is dropped", async () => {
    world.nowMs += STALL_MS + 1;
    calls.sweep();
    return world.calls[0]?.signal.aborted;
  });
  await isIdle();
  const { output } = (world.calls[0] as OpenCall).exchange;
  t.match(
    output,
    { rstCode: constants.NGHTTP2_REFUSED_STREAM },
    "etcd's clients resume a watch after this code",
  );
});

t.test("each event loop pass encodes only one large stream response", async (t) => {
  const { etcd, world } = await openEtcdApi(t);
  const streams = 20;
  for (let count = 0; count < streams; count++) etcd.stream("Watch.Watch");
  await until("all streams", async () => world.calls.length === streams);
  let encoded = 0;
  for (const call of world.calls as OpenCall[]) {
    call.exchange.encode = () => [Buffer.alloc(2 ** 20, encoded++)];
    void call.send({});
  }
  await Promise.resolve();
  t.equal(encoded, 1);
  await until("all have been served", async () => encoded === streams);
  const [quiet, ...busy] = world.calls.reverse() as OpenCall[];
  const sizes: number[] = [];
  for (const call of [...busy, quiet] as OpenCall[])
    call.exchange.encode = () => [
      Buffer.alloc(call === quiet ? 0 : 2 ** 20, sizes.push(call === quiet ? 0 : 1)),
    ];
  await quiet?.send({});
  sizes.length = 0;
  for (const call of [...busy, quiet]) void call?.send({});
  await until("all are encoded", async () => sizes.length === streams);
  t.ok(sizes.indexOf(0) <= 1, "a stream of small responses does not wait for those of large ones");
});

t.test("at the memory limit or the call limit, calls are refused, but lease renewals are not", async (t) => {
  const { etcd, world, calls, isIdle } = await openEtcdApi(t);
  const renew = async () => {
    const stream = etcd.stream("Lease.LeaseKeepAlive");
    stream.send({ ID: 7n });
    const { value } = await stream[Symbol.asyncIterator]().next();
    stream.cancel();
    return value;
  };
  const tooMany = { code: "ResourceExhausted", message: "etcdserver: too many requests" };
  const holder = etcd.stream("Watch.Watch");
  await until("the stream", async () => world.calls[0]);
  world.calls[0]?.memory.receive(REQUEST_BYTES_MAX);
  await t.rejects(etcd.call("KV.Put", { value: new Uint8Array(10_000) }), tooMany);
  await t.resolves(etcd.call("KV.Put", {}));
  t.match(await renew(), { TTL: 5 });
  holder.cancel();
  await isIdle();
  const others = Array.from({ length: CALLS_MAX }, () => idleExchange());
  for (const exchange of others) calls.serve(exchange);
  await t.rejects(etcd.call("KV.Put", {}), tooMany);
  t.match(await renew(), { TTL: 5 });
  others[0]?.output.emit("close");
  await until("another call fits", async () => calls.count < CALLS_MAX);
  await t.resolves(etcd.call("KV.Put", {}));
});

t.test("large requests wait to be read, and are refused if that takes too long", async (t) => {
  const { etcd, world, calls, pending, metric, isIdle } = await openEtcdApi(t);
  const put = (key: string, bytes: number) =>
    etcd.call("KV.Put", { key: Buffer.from(key), value: new Uint8Array(bytes) }).then(
      () => "OK",
      (error: EtcdError) => error.code,
    );
  const fitting = CAPACITY_BYTES / 2 / 2 ** 20;
  for (let count = 0; count < fitting; count++) void put("wait", 2 ** 20);
  await until("the capacity is used", async () => world.calls.length === fitting);
  const waits = () => [...pending].filter(({ delayMs }) => delayMs === DEFAULT_TIMEOUT_MS / 2);
  const late = [put("a", 2 ** 20), put("b", 2 ** 20)];
  await until("two requests wait", async () => waits().length === 2);
  t.equal(await put("small", 100_000), "OK");
  t.ok(metric("held_bytes")! < (fitting + 0.5) * 2 ** 20, "their bytes stay with the caller");
  waits()[0]?.action();
  (world.calls[0] as OpenCall).end(undefined);
  t.same(await Promise.all(late), ["Unavailable", "OK"]);
  for (const call of world.calls) (call as OpenCall).end(undefined);
  world.nowMs += SHORT_STALL_MS + 1;
  calls.sweep();
  await isIdle();
});

t.test("large JSON requests wait in the same queue, with or without a Content-Length", async (t) => {
  const { etcd, post, world, calls, pending, isIdle } = await openEtcdApi(t);
  const fitting = CAPACITY_BYTES / 2 / 2 ** 20;
  const value = Buffer.alloc(2 ** 20);
  for (let count = 0; count < fitting; count++) void etcd.call("KV.Put", { key: Buffer.from("wait"), value });
  await until("the capacity is used", async () => world.calls.length === fitting);
  const waits = () => [...pending].filter(({ delayMs }) => delayMs === DEFAULT_TIMEOUT_MS / 2);
  const body = JSON.stringify({ value: value.toString("base64") });
  const sized = post("/v3/kv/put", body);
  await until("the first request waits", async () => waits().length === 1);
  const chunked = post("/v3/kv/put", body, { "transfer-encoding": "chunked" });
  await until("the second one waits", async () => waits().length === 2);
  t.match(await answerOf(post("/v3/kv/put", "{}")), /^200/);
  world.nowMs += STALL_MS + 1;
  calls.sweep();
  waits()[0]?.action();
  t.match(await answerOf(sized), /^503/);
  for (const call of world.calls) (call as OpenCall).end({});
  t.match(await answerOf(chunked), /^200/);
  await isIdle();
});

t.test("when memory is wanted, the listener soon drops stalled calls, and keeps the others", async (t) => {
  const { etcd, world, calls, intake, metric } = await openEtcdApi(t);
  etcd.stream("Watch.Watch");
  const idle = await until("the idle stream", async () => world.calls[0]);
  etcd.stream("Watch.Watch").send({ createRequest: { key: Buffer.from("flood") } });
  await until("the other stream waits", async () => metric("held_bytes")! > 2 ** 20);
  world.nowMs += SHORT_STALL_MS + 1;
  calls.sweep();
  await etcd.call("KV.Put", {});
  t.equal(world.calls[1]?.signal.aborted, false, "it waits long while it has capacity");
  idle.memory.answers.charge(RESPONSE_BYTES_MAX);
  new Account(intake.memory, { sender: "", copies: 1 }).answers.wait(2 ** 21, () => undefined);
  await until("the stalled stream is dropped", async () => {
    world.nowMs += SHORT_STALL_MS / 2;
    calls.sweep();
    return world.calls[1]?.signal.aborted;
  });
  t.ok(world.nowMs < STALL_MS);
  t.equal(idle.signal.aborted, false);
});

t.test("once clients fill the memory, new streams are refused, but not reads or renewals", async (t) => {
  const { etcd, intake, isIdle } = await openEtcdApi(t);
  const first = async (method: "Watch.Watch" | "Lease.LeaseKeepAlive", request: object) => {
    const stream = etcd.stream(method);
    stream.send(request);
    return stream[Symbol.asyncIterator]()
      .next()
      .finally(() => stream.cancel());
  };
  await etcd.call("KV.Put", {});
  await isIdle();
  const connectionBytes = intake.memory.clientBytes;
  t.ok(connectionBytes > 0, "a connection counts");
  const others = intake.memory.count(SHARED_BYTES_MAX);
  await t.rejects(first("Watch.Watch", { createRequest: {} }), { code: "Unavailable" });
  t.match(await first("Lease.LeaseKeepAlive", { ID: 7n }), { value: { TTL: 5 } });
  await t.resolves(etcd.call("KV.Put", {}));
  others[Symbol.dispose]();
  await isIdle();
  t.equal(intake.memory.clientBytes, connectionBytes);
});

t.test("the pages of a long response stop counting as they are sent", async (t) => {
  const { etcd, services, intake } = await openEtcdApi(t);
  const page = encode("RangeResponse", { kvs: [{ value: Buffer.alloc(2 ** 20) }] });
  const seen = new Set<number>();
  const Range = async (_: unknown, { memory }: EtcdCall) => {
    memory.answers.charge(8 * page.length);
    const setUnsent = memory.setUnsent.bind(memory);
    memory.setUnsent = (bytes) => {
      setUnsent(bytes);
      seen.add(Math.round(intake.memory.heldBytes / 2 ** 20));
    };
    return { encoded: Array.from({ length: 8 }, () => page) };
  };
  Object.assign(services.KV ?? {}, { Range });
  t.equal((await etcd.call("KV.Range", {})).kvs.length, 8);
  t.same([...seen], [8, 7, 6, 5, 4, 3, 2, 1]);
});

t.test("a slow response is kept while its connection is busy with others", async (t) => {
  const { etcd, world, calls, intake, services, metric } = await openEtcdApi(t);
  Object.assign(services.KV ?? {}, { Range: async () => ({ kvs: [{ value: Buffer.alloc(PIECE_BYTES) }] }) });
  etcd.stream("Watch.Watch").send({ createRequest: { key: Buffer.from("flood") } });
  await until("the stream waits", async () => metric("held_bytes")! > 2 ** 20);
  const { sender, signal } = world.calls[0] as OpenCall;
  new Account(intake.memory, { sender, copies: 1 }).answers.charge(RESPONSE_BYTES_MAX);
  new Account(intake.memory, { sender, copies: 1 }).answers.wait(2 ** 21, () => undefined);
  for (let round = 0; round < 5; round++) {
    await etcd.call("KV.Range", {});
    world.nowMs += SHORT_STALL_MS;
    calls.sweep();
  }
  await etcd.call("KV.Put", {});
  t.equal(signal.aborted, false);
  world.nowMs += 2 * SHORT_STALL_MS;
  calls.sweep();
  await until("it is dropped once the connection is idle", async () => signal.aborted);
});

t.test("a long response is sent in pieces, as gRPC and as JSON, and the same as in one", async (t) => {
  const { etcd, services, post, isIdle } = await openEtcdApi(t);
  const kvs = [1, 2, 3].map((version) => ({
    key: Buffer.from("é"),
    value: Buffer.alloc(500_000, version),
    version,
  }));
  const list = {
    header: { revision: 7 },
    encoded: kvs.map((kv) => encode("RangeResponse", { kvs: [kv] })),
    count: 3,
  };
  const response = {
    succeeded: true,
    responses: [{ responseRange: list }, { responsePut: { header: {} } }, { responseTxn: {} }],
  };
  const Txn = async (_: unknown, { memory }: EtcdCall) => {
    memory.answers.charge(1_500_000);
    return response;
  };
  Object.assign(services.KV ?? {}, { Txn });
  t.same(
    (await etcd.call("KV.Txn", {})).responses[0]?.responseRange?.kvs.map(({ value }) => value.at(-1)),
    [1, 2, 3],
  );
  t.ok(
    (await answerOf(post("/v3/kv/txn", "{}"))) === `200 ${JSON.stringify(toJson("TxnResponse", response))}`,
  );
  await isIdle();
});

t.test("unauthenticated calls displace only each other", async (t) => {
  const { calls, etcd } = await openEtcdApi(t, { hasKeys: true });
  for (const path of ["/etcdserverpb.Auth/Authenticate", PUT]) {
    for (let count = 0; count < 2 * STRANGER_CALLS_MAX; count++) calls.serve(idleExchange(path));
    await setImmediate();
    t.equal(calls.count, STRANGER_CALLS_MAX);
  }
  await t.resolves(etcd.call("Auth.Authenticate", {}));
});

t.test("at the connection limit, a new client displaces the oldest that has not authenticated", async (t) => {
  const { etcd, session, url, world, metric } = await openEtcdApi(t, { connectionsMax: 3 });
  session.destroy();
  await until("no connection is left", async () => metric("connections") === 0);
  etcd.stream("Watch.Watch");
  const watch = await until("the stream", async () => world.calls[0]);
  const idle: ClientHttp2Session[] = [];
  for (let count = 0; count < 4; count++) {
    const opened = connect(url).on("error", () => {});
    t.teardown(() => opened.destroy());
    idle.push(opened);
    await once(opened, "remoteSettings");
  }
  await until("two are closed", async () => idle.filter(({ destroyed }) => destroyed).length === 2);
  t.same(
    idle.map(({ destroyed }) => destroyed),
    [true, true, false, false],
  );
  t.same([watch.signal.aborted, world.surplus], [false, 2]);
});

/** A call whose request never comes. A real stream would cost a hundred times as much. */
function idleExchange(path = PUT): HttpExchange {
  const events = new EventEmitter();
  return {
    ...{ method: METHODS.find((method) => method.path === path), peer: {}, input: events, output: events },
    ...{ reader: () => ({}), end: () => undefined, destroy: () => events.emit("close") },
  } as unknown as HttpExchange;
}
