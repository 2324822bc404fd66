import { once } from "node:events";
import { connect } from "node:http2";
import { gzipSync } from "node:zlib";
import t from "tap";
import { Principals } from "../../../../src/core/kv/access/principals.ts";
import {
  LEADERLESS_MS,
  MESSAGE_BYTES_MAX,
  SHORT_STALL_MS,
  SILENT_MS,
  STALL_MS,
} from "../../../../src/gateway/etcd/server/limits.ts";
import { encodeFrame, PREFIX_BYTES } from "../../../../src/system/etcd-protocol/codec.ts";
import { formatToken, newToken, verifierOf } from "../../../../src/system/io/principal-token.ts";
import { until } from "../../../framework/until.ts";
import { answerOf, openEtcdApi, PUT } from "./listener-fixture.ts";

function frame(flag: number, body: Uint8Array, length = body.length): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(length, 1);
  return Buffer.concat([prefix, body]);
}

t.test("one port serves gRPC and JSON, and preserves 64-bit IDs and error messages", async (t) => {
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
});

t.test(
  "a malformed gRPC request is refused before it is complete, and the connection stays usable",
  async (t) => {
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
  },
);

t.test("a client keeps working after oversized requests and responses", async (t) => {
  const { etcd, isIdle } = await openEtcdApi(t);
  const [tooLarge, options] = [{ code: "ResourceExhausted" }, { timeoutMs: 30_000 }];
  for (let round = 0; round < 6; round++) {
    await t.rejects(etcd.call("KV.Put", { value: Buffer.alloc(2 * MESSAGE_BYTES_MAX) }, options), tooLarge);
    await t.rejects(etcd.call("KV.Range", { limit: 5 }, { ...options, responseBytesMax: 1000 }), tooLarge);
  }
  await t.resolves(etcd.call("KV.Range", { limit: 1 }, options));
  await isIdle();
});

t.test("a call ends at its deadline, or if its request stays incomplete", async (t) => {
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

t.test("a refused call soon stops counting as open, even if the client never ends it", async (t) => {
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

t.test("a URL is accepted as :authority, in the first request and in later ones", async (t) => {
  const { raw, url } = await openEtcdApi(t);
  const put = encodeFrame("PutRequest", {});
  t.equal(await raw(put, { ":authority": url }), "0 ");
  t.equal(await raw(put, { ":authority": url }), "0 ");
});

t.test("the :authority of etcd client 3.5.0 is accepted, however many endpoints it lists", async (t) => {
  for (const count of [1, 30]) {
    const { raw } = await openEtcdApi(t);
    const headers = { ":authority": `#initially=[${"127.0.0.1:2379;".repeat(count)}]` };
    for (const call of ["first", "second"])
      t.equal(await raw(encodeFrame("PutRequest", {}), headers), "0 ", call);
  }
});

t.test("a repeated token header counts once", async (t) => {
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

t.test("without a leader, only the calls that require one end", async (t) => {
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

t.test("a node that is waiting for its first leader ends streams with a retryable error", async (t) => {
  const { etcd, node } = await openEtcdApi(t, { hasLeader: false });
  node.tick(LEADERLESS_MS + 1);
  const stream = etcd.stream("Watch.Watch", { metadata: { hasleader: "true" } });
  await t.rejects(stream[Symbol.asyncIterator]().next(), { message: "etcdserver: request timed out" });
});

t.test("the streams of an unresponsive node end with an error that makes clients resume them", async (t) => {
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
  "a node that lags because of its disk ends its watches, and makes gRPC clients retry elsewhere",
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

t.test("an unencrypted listener serves nothing until a leader has confirmed its principals", async (t) => {
  const { etcd, node, world, pending } = await openEtcdApi(t, { hasLeader: false });
  world.ageMs = undefined;
  await node.look();
  const range = etcd.call("KV.Range", { key: Buffer.from("a"), serializable: true }, { timeoutMs: 5_000 });
  const refused = t.rejects(range, { code: /Unavailable|DeadlineExceeded/ });
  await until("the call waits", async () => [...pending].find(({ delayMs }) => delayMs === 100));
  world.nowMs += 60_000;
  for (const { delayMs, action } of [...pending]) if (delayMs === 100) action();
  await refused;
});

t.test("a request fails if its key is rotated while it is in flight", async (t) => {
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
