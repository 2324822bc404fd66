import { constants } from "node:http2";
// The port, both transports and the life of a call, in this process, with made-up services and a clock that a test sets.

import { EventEmitter, once } from "node:events";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { connect, type OutgoingHttpHeaders } from "node:http2";
import { connect as connectTcp } from "node:net";
import { setImmediate } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { gzipSync } from "node:zlib";
import t, { type Test } from "tap";
import { Intake } from "../../../../src/core/admission/intake.ts";
import { CAPACITY_BYTES } from "../../../../src/core/admission/uploads.ts";
import { DEFAULT_TIMEOUT_MS } from "../../../../src/core/base/limits.ts";
import type { Timers } from "../../../../src/core/base/seams.ts";
import { Principals } from "../../../../src/core/kv/access/principals.ts";
import { Callers } from "../../../../src/gateway/etcd/server/callers.ts";
import { Calls } from "../../../../src/gateway/etcd/server/calls.ts";
import type { HttpExchange } from "../../../../src/gateway/etcd/server/exchange.ts";
import { FirstRevision } from "../../../../src/gateway/etcd/server/first-revision.ts";
import {
  CALLS_MAX,
  HELD_BYTES_MAX,
  LEADERLESS_MS,
  MESSAGE_BYTES_MAX,
  OPENING_MS,
  SHORT_STALL_MS,
  SILENT_MS,
  STALL_MS,
  STRANGER_CALLS_MAX,
} from "../../../../src/gateway/etcd/server/limits.ts";
import { Listener } from "../../../../src/gateway/etcd/server/listener.ts";
import { LocalNode } from "../../../../src/gateway/etcd/server/local-node.ts";
import type { OpenCall } from "../../../../src/gateway/etcd/server/open-call.ts";
import { ServedHosts } from "../../../../src/gateway/etcd/server/served-hosts.ts";
import type { EtcdCall, Services } from "../../../../src/gateway/etcd/services/service.ts";
import type { NodePort } from "../../../../src/gateway/port/node-port.ts";
import type { NodeView } from "../../../../src/node/daemon/gateway-messages.ts";
import { Authority } from "../../../../src/system/certificates/authority.ts";
import type { TlsPair } from "../../../../src/system/certificates/trust.ts";
import { encodeFrame, PREFIX_BYTES } from "../../../../src/system/etcd-protocol/codec.ts";
import { EtcdError } from "../../../../src/system/etcd-protocol/errors.ts";
import { GrpcClient } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import { METHODS } from "../../../../src/system/etcd-protocol/messages.generated.ts";
import { formatToken, newToken, verifierOf } from "../../../../src/system/io/principal-token.ts";
import { systemLookup } from "../../../../src/system/io/system-lookup.ts";
import { SystemTimers } from "../../../../src/system/io/system-timers.ts";
import { freePorts } from "../../../../src/tools/dev/ports.ts";
import { DAY_MS, issue } from "../../../framework/certificates/site.ts";
import { until } from "../../../framework/until.ts";

const PUT = "/etcdserverpb.KV/Put";
const text = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString();

async function openEtcdApi(
  t: Test,
  {
    hasKeys = false,
    hasLeader = true,
    tls = undefined as TlsPair | undefined,
    hosts = undefined as string[] | undefined,
  } = {},
) {
  const world = {
    nowMs: 0,
    hasLeader,
    ageMs: Number.NEGATIVE_INFINITY as number | undefined,
    sent: 0,
    isLeftBehind: false,
    principals: undefined as NodeView["principals"],
    calls: [] as EtcdCall[],
    faults: [] as unknown[],
    refused: [] as string[],
  };
  const contend = async (_: unknown, call: EtcdCall) => {
    world.calls.push(call);
    await once(call.signal, "abort");
    return {};
  };
  const services: Services = {
    Lock: { Lock: contend },
    Election: { Campaign: contend },
    KV: {
      Range: async ({ limit }) => ({ kvs: [{ value: new Uint8Array(limit * 2 ** 20) }] }),
      Put: async ({ key, value, lease }, call) => {
        world.calls.push(call);
        if (text(key) === "wait") await once(call.signal, "abort");
        if (text(key) === "bug") throw new TypeError("a secret");
        if (text(key) === "refuse") throw new EtcdError("NotFound", "100% é\n");
        return { header: call.header(7), prevKv: { key, value, lease } };
      },
    },
    Auth: { Authenticate: async () => ({}) },
    Lease: {
      async *LeaseKeepAlive(requests) {
        for await (const { ID } of requests) yield { ID, TTL: 5 };
      },
    },
    Watch: {
      async *Watch(requests, call) {
        world.calls.push(call);
        for await (const { createRequest } of requests) {
          yield { created: true, watchId: createRequest?.watchId };
          for (; text(createRequest?.key) === "flood"; world.sent++)
            yield { events: [{ kv: { value: new Uint8Array(2 ** 20) } }] };
        }
        if (!call.signal.aborted) await once(call.signal, "abort");
      },
    },
  };
  const clock = { nowMs: () => world.nowMs, wallMs: () => Date.now() + world.nowMs };
  const pending = new Set<{ delayMs: number; action: () => void }>();
  const timers: Timers = Object.assign(new SystemTimers(), {
    after(delayMs: number, action: () => void) {
      const timer = { delayMs, action };
      pending.add(timer);
      return { cancel: () => void pending.delete(timer) };
    },
  });
  const status = { id: 1, clusterId: new Uint8Array(32), ballot: "2.1", role: "leader", revision: 1 };
  const node = new LocalNode(
    async () =>
      ({
        status: { ...status, serving: world.hasLeader },
        principalsAgeMs: world.ageMs,
        isLeftBehind: world.isLeftBehind,
        principals: world.principals,
      }) as NodeView,
    clock,
  );
  await node.look();
  const address = { host: "127.0.0.1", port: (await freePorts(1, "tcp"))[0]! };
  const port: NodePort = {
    with: () => port,
    read: () => Promise.reject(new Error("no leader")),
  } as unknown as NodePort;
  const callers = new Callers({ port, clock, timers }, node, { hasKeys });
  const intake = new Intake(timers);
  const calls = new Calls({
    services,
    callers,
    node,
    firstRevision: new FirstRevision(port, node),
    port,
    clock,
    intake,
    onFault: (error) => world.faults.push(error),
  });
  const listener = new Listener(
    tls,
    { clock, timers },
    {
      connectionsMax: 999,
      onRefused: (host, reason) => world.refused.push(`${host} ${reason}`),
      onSurplus: () => t.fail("there is room for each connection"),
      calls,
      intake,
      version: "3.5.30",
      healthProblem: async () => undefined,
      metrics: () => Promise.reject(new Error("frozen")),
    },
  );
  const served = new ServedHosts(hosts, {
    lookup: systemLookup("both"),
    timers: { after: () => ({ cancel() {} }) },
    log() {},
  });
  await served.refresh();
  await listener.listen(hosts ? { ...address, host: "0.0.0.0" } : address, served.serves);
  const url = `http://${address.host}:${address.port}`;
  const etcd = new GrpcClient(url);
  const session = connect(url).on("error", () => {});
  t.teardown(() => {
    etcd.close();
    session.destroy();
    listener.close();
    callers.close();
  });
  const metric = (name: string) =>
    new Map<string, number>([...calls.statusMetrics, ...listener.statusMetrics]).get(`etcd_${name}`);
  return {
    ...{ services, port, world, node, calls, listener, etcd, session, address, url, metric, pending },
    /** Sends bytes as they are, and leaves the stream open unless `isWhole`. Resolves to `CODE MESSAGE`. */
    raw: (bytes: Uint8Array, headers: OutgoingHttpHeaders = {}, isWhole = false): Promise<string> => {
      const stream = session.request({
        ":method": "POST",
        ":path": PUT,
        "content-type": "application/grpc",
        ...headers,
      });
      stream.on("error", () => {}).resume();
      if (isWhole) stream.end(bytes);
      else stream.write(bytes);
      return new Promise((resolve) => {
        const onHeaders = (got: NodeJS.Dict<unknown>): void => {
          if (got["grpc-status"] === undefined) return;
          resolve(`${got["grpc-status"]} ${got["grpc-message"] ?? ""}`);
          stream.close();
        };
        stream.on("response", onHeaders).on("trailers", onHeaders);
      });
    },
    post: async (path: string, body: string, headers = {}): Promise<IncomingMessage> => {
      const sent = httpRequest(`${url}${path}`, { method: "POST", headers, agent: false });
      return (await once(sent.on("error", () => {}).end(body), "response"))[0];
    },
    isIdle: () =>
      until("no call is left", async () => metric("open_calls") === 0 && metric("held_bytes") === 0),
  };
}

async function answerOf(response: Promise<IncomingMessage>): Promise<string> {
  return `${(await response).statusCode} ${(await (await response).toArray()).join("")}`;
}

function frame(flag: number, body: Uint8Array, length = body.length): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(length, 1);
  return Buffer.concat([prefix, body]);
}

t.test(
  "one port answers gRPC and JSON, with all 64 bits of an id and the exact text of an error",
  async (t) => {
    const { etcd, post, world, isIdle } = await openEtcdApi(t);
    const value = Buffer.alloc(1.5 * 2 ** 20, 1);
    const { prevKv } = await etcd.call("KV.Put", { value, lease: 2n ** 63n - 1n });
    t.ok(value.equals(prevKv!.value));
    t.equal(prevKv?.lease, 2n ** 63n - 1n);
    await t.rejects(etcd.call("KV.Put", { key: Buffer.from("refuse") }), {
      code: "NotFound",
      message: "100% é\n",
    });
    for (const prefix of ["v3", "v3beta", "v3alpha"])
      t.equal(
        await answerOf(
          post(`/${prefix}/kv/put`, ' {"key":"YQ==", "x":"}\\"{", "lease":"9223372036854775807"}\n'),
        ),
        '200 {"header":{"member_id":"1","revision":"7","raft_term":"2"},"prev_kv":{"key":"YQ==","lease":"9223372036854775807"}}',
      );
    t.equal(
      await answerOf(post("/v3/kv/put", '{"key":"cmVmdXNl"}')),
      '404 {"error":"100% é\\n","code":5,"message":"100% é\\n"}',
    );
    const bug = await etcd.call("KV.Put", { key: Buffer.from("bug") }).catch((error) => error);
    t.equal(bug.code, "Internal");
    t.notMatch(bug.message, "secret");
    t.match(world.faults, [{ message: "a secret" }]);
    await isIdle();
  },
);

t.test("bad gRPC is refused without waiting for the rest, and the connection goes on", async (t) => {
  const { raw, isIdle } = await openEtcdApi(t);
  const put = encodeFrame("PutRequest", { key: Buffer.from("a") });
  const gzip = { "grpc-encoding": "gzip" };
  t.match(
    await raw(frame(0, Buffer.of(), MESSAGE_BYTES_MAX + 1)),
    /^8 grpc: received message larger than max/,
  );
  t.match(
    await raw(frame(1, gzipSync(Buffer.alloc(MESSAGE_BYTES_MAX + 1))), gzip),
    /^8 .*after decompression/,
  );
  t.match(await raw(frame(1, Buffer.of(1, 2)), gzip), /^3 .*not valid gzip/);
  t.match(await raw(frame(1, Buffer.of(1, 2)), { "grpc-encoding": "snappy" }), /^12 .*only with gzip/);
  t.match(await raw(frame(0, Buffer.of(10, 200))), /^3 .*not a valid PutRequest/);
  t.match(
    await raw(frame(0, Buffer.of(10, 200)), { ":path": "/etcdserverpb.Watch/Watch" }),
    /^3 .*WatchRequest/,
  );
  t.match(await raw(put.subarray(0, -1), {}, true), /^3 .*incomplete/);
  t.match(await raw(put, { ":path": "/etcdserverpb.Cluster/MemberAdd" }), /^12 .*kvadm member/);
  t.match(await raw(put, { ":path": "/etcdserverpb.Cluster/MemberAdd" }), /^12 .*kvadm member/);
  t.equal(await raw(frame(1, gzipSync(put.subarray(PREFIX_BYTES))), gzip), "0 ");
  await isIdle();
});

t.test("a client goes on after requests and responses that were too large", async (t) => {
  const { etcd, isIdle } = await openEtcdApi(t);
  const [tooLarge, options] = [{ code: "ResourceExhausted" }, { timeoutMs: 30_000 }];
  for (let round = 0; round < 6; round++) {
    await t.rejects(etcd.call("KV.Put", { value: Buffer.alloc(2 * MESSAGE_BYTES_MAX) }, options), tooLarge);
    await t.rejects(etcd.call("KV.Range", { limit: 5 }, { ...options, responseBytesMax: 1000 }), tooLarge);
  }
  await t.resolves(etcd.call("KV.Range", { limit: 1 }, options));
  await isIdle();
});

t.test("bad JSON is refused, and so is a request of a web page", async (t) => {
  const { post, isIdle, world } = await openEtcdApi(t);
  for (const [path, body, expected] of [
    ["/v3/kv/put", "[]", /^400 .*must be a JSON object/],
    ["/v3/kv/put", "{a}", /^400 .*not valid JSON/],
    ["/v3/kv/put", '{"key":', /^400 .*incomplete/],
    ["/v3/kv/put", `{"value":"${"A".repeat(1.5 * MESSAGE_BYTES_MAX)}"}`, /^400 .*request is too large/],
    ["/v3/watch", "{a}", /^400 {"error":{"grpc_code":3,/],
    ["/v3/cluster/member/add", "{}", /^501 .*kvadm member/],
    ["/v2/keys", "", /^404 /],
  ] as const)
    t.match(await answerOf(post(path, body)), expected);
  t.match(await answerOf(post("/v3/kv/put", "{}", { origin: "http://page.test" })), /^403 /);
  t.equal(world.calls.length, 1, "only the stream has reached its method");
  await isIdle();
});

t.test(
  "a balancer's OPTIONS gets 200 at any path, and a JSON call keeps a lease id of 63 bits",
  async (t) => {
    const { url, post } = await openEtcdApi(t);
    for (const path of ["/", "/v3/kv/put", "/any"])
      t.equal((await fetch(url + path, { method: "OPTIONS" })).status, 200);
    const renewal = post("/v3/lease/keepalive", '{"ID":7587891234567890123}');
    t.equal(await answerOf(renewal), '200 {"result":{"ID":"7587891234567890123","TTL":"5"}}\n');
  },
);

t.test("a JSON stream outlives its request, and ends when its caller leaves", async (t) => {
  const { post, world, isIdle } = await openEtcdApi(t);
  const response = await post(
    "/v3/watch",
    '{"create_request":{"watch_id":1}}{"createRequest":{"watchId":2}}',
  );
  let lines = "";
  response.on("data", (chunk) => {
    lines += chunk;
  });
  await until("both answers", async () => lines.split("\n").length === 3);
  t.equal(lines, [1, 2].map((id) => `{"result":{"watch_id":"${id}","created":true}}\n`).join(""));
  t.equal(world.calls[0]?.signal.aborted, false);
  response.destroy();
  await isIdle();
  t.equal(world.calls[0]?.signal.aborted, true);
});

t.test("JSON calls that wait behind another one end with their connection", async (t) => {
  const { address, world, isIdle } = await openEtcdApi(t);
  const socket = connectTcp(address).on("error", () => {});
  for (const path of ["watch", "kv/put", "watch"])
    socket.write(`POST /v3/${path} HTTP/1.1\r\nHost: door\r\nContent-Length: 2\r\n\r\n{}`);
  await until("three calls", async () => world.calls.length === 3);
  socket.destroy();
  await isIdle();
  t.ok(world.calls.every(({ signal }) => signal.aborted));
});

t.test("a caller that does not read holds up its stream, and is dropped in the end", async (t) => {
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

t.test("a pass of the event loop encodes only one large response of a stream", async (t) => {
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

t.test("a deadline ends a call, and so does a request that never arrives whole", async (t) => {
  const { raw, world, calls, metric, isIdle } = await openEtcdApi(t);
  const wait = encodeFrame("PutRequest", { key: Buffer.from("wait") });
  const [late, half] = [raw(wait, { "grpc-timeout": "2S" }, true), raw(wait.subarray(0, -1))];
  await until("both calls", async () => world.calls.length === 1 && metric("open_calls") === 2);
  world.nowMs = 1_500;
  calls.sweep();
  t.equal(world.calls[0]?.options.timeoutMs, 500);
  t.equal(world.calls[0]?.signal.aborted, false);
  world.nowMs = 2_000;
  calls.sweep();
  t.equal(await late, "4 context deadline exceeded");
  world.nowMs = STALL_MS + 1;
  calls.sweep();
  t.match(await half, /^3 .*incomplete/);
  await isIdle();
});

t.test("a refused call whose caller never ends it soon frees its place", async (t) => {
  const { session, world, calls, isIdle } = await openEtcdApi(t);
  const stream = session.request({ ":method": "POST", ":path": "/a/b", "content-type": "application/grpc" });
  t.match(
    (
      await once(
        stream.on("error", () => {}),
        "response",
      )
    )[0],
    { "grpc-status": "12" },
  );
  t.equal(calls.count, 1);
  world.nowMs = SHORT_STALL_MS + 1;
  calls.sweep();
  await isIdle();
});

t.test("without a leader, only the calls that ask for one end", async (t) => {
  const { etcd, world, node, calls } = await openEtcdApi(t);
  const metadata = { hasleader: "true" };
  const stream = etcd.stream("Watch.Watch", { metadata })[Symbol.asyncIterator]().next();
  const put = etcd.call("KV.Put", { key: Buffer.from("wait") }, { metadata });
  etcd.stream("Watch.Watch");
  await until("three calls", async () => world.calls.length === 3);
  const ended = (): number => world.calls.filter(({ signal }) => signal.aborted).length;
  world.hasLeader = false;
  await node.look();
  node.tick(LEADERLESS_MS);
  calls.sweep();
  t.equal(ended(), 0, "an election is no reason");
  node.tick(1);
  calls.sweep();
  t.equal(ended(), 2);
  await Promise.all([
    t.rejects(stream, { code: "Unavailable", message: "etcdserver: no leader" }),
    t.rejects(put, { message: "etcdserver: request timed out" }, "the put may have been made"),
    t.rejects(etcd.call("KV.Put", {}, { metadata }), { message: "etcdserver: no leader" }),
    t.resolves(etcd.call("KV.Put", {})),
  ]);
  world.hasLeader = true;
  await node.lookAgain();
  await t.resolves(etcd.call("KV.Put", {}, { metadata }));
});

t.test(
  "calls, but not renewals, are refused while the etcd listener's memory or its number of calls is used up",
  async (t) => {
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
    (await until("the stream", async () => world.calls[0])).hold(HELD_BYTES_MAX);
    await t.rejects(etcd.call("KV.Put", {}), tooMany);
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
  },
);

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

t.test("large requests in JSON wait in the same line, whether they tell their size or not", async (t) => {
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

t.test("a nearly full etcd listener soon drops the calls that stall, and keeps the others", async (t) => {
  const { etcd, world, calls, metric } = await openEtcdApi(t);
  etcd.stream("Watch.Watch");
  const idle = await until("the idle stream", async () => world.calls[0]);
  etcd.stream("Watch.Watch").send({ createRequest: { key: Buffer.from("flood") } });
  await until("the other stream waits", async () => metric("held_bytes")! > 2 ** 20);
  world.nowMs += SHORT_STALL_MS + 1;
  calls.sweep();
  await etcd.call("KV.Put", {});
  t.equal(world.calls[1]?.signal.aborted, false, "it waits long while it has capacity");
  idle.hold(0.8 * HELD_BYTES_MAX);
  await until("the stalled stream is dropped", async () => {
    world.nowMs += SHORT_STALL_MS / 2;
    calls.sweep();
    return world.calls[1]?.signal.aborted;
  });
  t.ok(world.nowMs < STALL_MS);
  t.equal(idle.signal.aborted, false);
});

t.test("calls without a principal displace only each other", async (t) => {
  const { calls, etcd } = await openEtcdApi(t, { hasKeys: true });
  for (const path of ["/etcdserverpb.Auth/Authenticate", PUT]) {
    for (let count = 0; count < 2 * STRANGER_CALLS_MAX; count++) calls.serve(idleExchange(path));
    await setImmediate();
    t.equal(calls.count, STRANGER_CALLS_MAX);
  }
  await t.resolves(etcd.call("Auth.Authenticate", {}));
});

/** A call whose request never comes. A real stream would cost a hundred times as much. */
function idleExchange(path = PUT): HttpExchange {
  const events = new EventEmitter();
  return {
    ...{ method: METHODS.find((method) => method.path === path), peer: {}, input: events, output: events },
    ...{ reader: () => ({}), end: () => undefined, destroy: () => events.emit("close") },
  } as unknown as HttpExchange;
}

t.test("a connection ends when its client certificate expires", async (t) => {
  const authority = await Authority.create();
  const [ca, own] = [authority.trusted.join(""), await authority.forNode("n1", [])];
  const { url, world, listener } = await openEtcdApi(t, { tls: { ca, cert: own, key: own } });
  const clientFor = async (days: number): Promise<GrpcClient> => {
    const pem = await authority.forClient("app", "tag", days * DAY_MS);
    const etcd = new GrpcClient(url.replace("http", "https"), { ca, cert: pem, key: pem });
    t.teardown(() => etcd.close());
    return etcd;
  };
  const [short, long] = [await clientFor(1), await clientFor(3)];
  const end = short.stream("Watch.Watch")[Symbol.asyncIterator]().next();
  await until("the first stream", async () => world.calls[0]);
  long.stream("Watch.Watch");
  const other = await until("the second stream", async () => world.calls[1]);
  world.nowMs = 2 * DAY_MS;
  listener.sweep();
  await t.rejects(end, { code: "Unavailable" });
  await t.rejects(short.call("KV.Put", {}), { code: "Unavailable" }, "even if TLS accepts it again");
  t.equal(other.signal.aborted, false);
});

t.test("a URL as the authority does no harm, in the first request and in later ones", async (t) => {
  const { raw, url } = await openEtcdApi(t);
  const put = encodeFrame("PutRequest", {});
  t.equal(await raw(put, { ":authority": url }), "0 ");
  t.equal(await raw(put, { ":authority": url }), "0 ");
});

t.test("a connection that is silent, or speaks no known protocol, is closed", async (t) => {
  const { address, pending, metric, etcd, raw } = await openEtcdApi(t);
  const closed = (bytes: string | Buffer): Promise<unknown> => {
    const socket = connectTcp(address).on("error", () => {});
    socket.resume().write(bytes);
    return new Promise((resolve) => socket.on("close", resolve));
  };
  await Promise.all(["\0\0\0\0", "PRI * HTTP/9\r\n\r\n0123456789abcdef", Buffer.of(0x16, 3, 1)].map(closed));
  await etcd.call("KV.Put", {});
  const silent = Promise.all(["", "P", "PRI *"].map(closed));
  const opening = () => [...pending].filter(({ delayMs }) => delayMs === OPENING_MS);
  await until(
    "these wait, and an idle one",
    async () => metric("connections") === 5 && opening().length === 4,
  );
  for (const { action } of opening()) action();
  await silent;
  t.equal(await raw(encodeFrame("PutRequest", {})), "0 ", "the idle one has opened properly, and stays");
});

t.test("the authority of client 3.5.0 does no harm, however many endpoints it lists", async (t) => {
  for (const count of [1, 30]) {
    const { raw } = await openEtcdApi(t);
    const headers = { ":authority": `#initially=[${"127.0.0.1:2379;".repeat(count)}]` };
    for (const call of ["first", "second"])
      t.equal(await raw(encodeFrame("PutRequest", {}), headers), "0 ", call);
  }
});

t.test("changed settings are acknowledged before any request", async (t) => {
  const session = connect((await openEtcdApi(t)).url, { settings: { enablePush: false } });
  await t.resolves(once(session, "localSettings"));
  session.destroy();
});

t.test("a token that comes twice counts once", async (t) => {
  const { raw, calls } = await openEtcdApi(t);
  const serve = calls.serve.bind(calls);
  let token: string | undefined;
  calls.serve = (exchange) => {
    token = exchange.token;
    serve(exchange);
  };
  await raw(encodeFrame("PutRequest", {}), { token: ["a.b", "a.b"] });
  t.equal(token, "a.b");
});

t.test(
  "under TLS the etcd listener prefers h2, serves JSON on it, and keeps one identity while it trusts it",
  async (t) => {
    const root = issue("authority", "root");
    const [own, { pem }] = [issue("server", "n1", root).pem, issue("client", "app", root)];
    const tls = { ca: root.chain, cert: own, key: own };
    const { address, url, listener, isIdle } = await openEtcdApi(t, { tls });
    const options = { ...address, ca: root.chain, cert: pem, key: pem };
    const old = connectTls({ ...options, maxVersion: "TLSv1.2" });
    await once(old, "secureConnect");
    t.match(await new Promise((resolve) => old.on("error", resolve).resume().renegotiate({}, resolve)), {
      code: "ERR_SSL_NO_RENEGOTIATION",
    });
    old.destroy();
    const socket = connectTls({ ...options, ALPNProtocols: ["http/1.1", "h2"] });
    const session = connect(url, { createConnection: () => socket }).on("error", () => {});
    t.teardown(() => session.destroy());
    const post = (path: string) =>
      session
        .request({ ":method": "POST", ":path": path })
        .on("error", () => {})
        .end("{}");
    t.match((await post("/v3/kv/put").toArray()).join(""), /"revision":"7"/);
    const watch = post("/v3/watch");
    t.match(`${await once(watch, "data")}`, /"created":true/);
    listener.renewTls({ ...tls, ca: issue("authority", "next").chain });
    t.same(
      await post("/v3/kv/put")
        .toArray()
        .catch(() => []),
      [],
    );
    session.destroy();
    await isIdle();
  },
);

t.test("a port with hosts serves at no other address of the machine", async (t) => {
  const { address } = await openEtcdApi(t, { hosts: ["localhost", "127.0.0.2"] });
  const statusAt = (last: number) =>
    once(httpRequest(`http://127.0.0.${last}:${address.port}/version`).end(), "response").then(
      ([response]) => response.resume().statusCode,
      () => "closed",
    );
  t.strictSame(await Promise.all([1, 2, 3].map(statusAt)), [200, 200, "closed"]);
});

t.test("the streams of a silent node end with an error after which clients resume them", async (t) => {
  const { etcd, world, node, calls } = await openEtcdApi(t);
  const stream = etcd.stream("Watch.Watch", { metadata: { hasleader: "true" } });
  await until("the call", async () => world.calls.length === 1);
  node.tick(SILENT_MS + LEADERLESS_MS);
  calls.sweep();
  if (t.ok(world.calls[0]?.signal.aborted))
    await t.rejects(stream[Symbol.asyncIterator]().next(), { message: "etcdserver: server stopped" });
});

for (const [state, isEnded] of [
  ["left behind", true],
  ["silent", false],
] as const)
  t.test(`contenders ${isEnded ? "leave" : "stay at"} a ${state} node`, async (t) => {
    const { etcd, world, node, calls } = await openEtcdApi(t);
    const waits = [etcd.call("Lock.Lock", {}), etcd.call("Election.Campaign", {})];
    const errors = Promise.all(waits.map((wait) => wait.catch(({ message }) => message)));
    await until("the calls", async () => world.calls.length === 2);
    world.isLeftBehind = state === "left behind";
    await node.look();
    if (state === "silent") node.tick(SILENT_MS + LEADERLESS_MS);
    calls.sweep();
    const ended = world.calls.map(({ signal }) => signal.aborted);
    if (t.same(ended, [isEnded, isEnded]) && isEnded)
      t.same(await errors, ["etcdserver: request timed out", "etcdserver: request timed out"]);
  });

t.test(
  "a node that its disk has left behind ends its watches, and has gRPC repeat calls elsewhere",
  async (t) => {
    const { etcd, session, world, node, calls, url } = await openEtcdApi(t);
    const stream = etcd.stream("Watch.Watch");
    await until("the call", async () => world.calls.length === 1);
    world.isLeftBehind = true;
    await node.look();
    calls.sweep();
    await t.rejects(stream[Symbol.asyncIterator]().next(), { message: "etcdserver: server stopped" });
    const put = session.request({
      ":method": "POST",
      ":path": "/etcdserverpb.KV/Put",
      "content-type": "application/grpc",
    });
    const [[error]] = await Promise.all([once(put, "error"), once(session, "goaway")]);
    t.match(error, { message: /REFUSED_STREAM/ });
    const connects = () =>
      new Promise((resolve) => {
        const next = connect(url)
          .on("error", () => {})
          .on("close", () => resolve(false));
        next.on("remoteSettings", () => {
          resolve(true);
          next.destroy();
        });
      });
    t.notOk(await connects(), "the repeat cannot come back");
    world.nowMs += 1000;
    t.ok(await connects(), "an operator at the same address gets in soon");
  },
);

t.test("a stream without a login gets no response once authentication is on", async (t) => {
  const { etcd, world, node } = await openEtcdApi(t);
  const stream = etcd.stream("Watch.Watch");
  await until("the call", async () => world.calls.length === 1);
  const table = new Principals([]);
  table.setAuth(true);
  world.principals = table.rows();
  await node.look();
  stream.send({ createRequest: { key: Buffer.from("a") } });
  await t.rejects(stream[Symbol.asyncIterator]().next(), { code: "Unavailable" });
});

t.test(
  "an unencrypted etcd listener serves nothing by a table that no leader has confirmed since the start",
  async (t) => {
    const { etcd, node, world, pending } = await openEtcdApi(t, { hasLeader: false });
    world.ageMs = undefined;
    await node.look();
    const range = etcd.call("KV.Range", { key: Buffer.from("a"), serializable: true }, { timeoutMs: 5_000 });
    const refused = t.rejects(range, { code: /Unavailable|DeadlineExceeded/ });
    await until("the call waits", async () => [...pending].find(({ delayMs }) => delayMs === 100));
    world.nowMs += 60_000;
    for (const { delayMs, action } of [...pending]) if (delayMs === 100) action();
    await refused;
  },
);

t.test("a node that waits for its first leader lets streams try again", async (t) => {
  const { etcd, node } = await openEtcdApi(t, { hasLeader: false });
  node.tick(LEADERLESS_MS + 1);
  const stream = etcd.stream("Watch.Watch", { metadata: { hasleader: "true" } });
  await t.rejects(stream[Symbol.asyncIterator]().next(), { message: "etcdserver: request timed out" });
});

t.test("a scrape fails while the node does not answer, so that the member counts as down", async (t) => {
  const { url } = await openEtcdApi(t);
  t.equal((await fetch(`${url}/metrics`)).status, 503);
});

t.test("a request ends with the key that authenticated it", async (t) => {
  const { services, port, etcd, session, calls, world, node, isIdle } = await openEtcdApi(t, {
    hasKeys: true,
  });
  Object.assign(port, { read: async () => ({}) });
  const rotate = async () => {
    const key = newToken("app");
    const verifier = verifierOf(key);
    world.principals = [
      { id: "app", principal: { role: "admin", prefix: Buffer.of(), verifier, former: undefined } },
    ];
    await node.look();
    return { token: formatToken(key) };
  };
  const metadata = await rotate();
  await etcd.call("KV.Put", {}, { metadata });
  await isIdle();
  const delayed = session.request({
    ":method": "POST",
    ":path": PUT,
    "content-type": "application/grpc",
    ...metadata,
  });
  await until("the headers have arrived", async () => calls.count === 1);
  const next = await rotate();
  const [headers] = await once(delayed.end(encodeFrame("PutRequest", {})).resume(), "response");
  t.equal(headers["grpc-status"], "16");
  t.equal(world.calls.length, 1, "the delayed write is not executed");
  await t.resolves(etcd.call("KV.Range", {}, { metadata: next }));
  Object.assign(services.KV!, { Range: () => rotate().then(() => ({})) });
  await t.rejects(etcd.call("KV.Range", {}, { metadata: next }), {
    message: "etcdserver: invalid auth token",
  });
});

t.test("a client that disagrees with the port about TLS is reported with its address", async (t) => {
  const { pem } = issue("server", "n1", issue("authority", "root"));
  for (const [tls, reason] of [
    [undefined, /^127.0.0.1 it uses TLS, but this port does not/m],
    [{ cert: pem, key: pem, ca: pem }, /^127.0.0.1 .*this node's certificate/m],
  ] as const) {
    const { address, world } = await openEtcdApi(t, { tls });
    connectTls(address).on("error", () => {});
    await until("both clients have tried", async () => world.refused.length === (tls ? 2 : 1));
    t.match(world.refused.join("\n"), reason);
    t.equal(
      world.refused.some((line) => line.includes("use https://")),
      tls !== undefined,
    );
  }
});
