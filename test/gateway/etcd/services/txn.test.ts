import t from "tap";
import { failure } from "../../../../src/core/base/errors.ts";
import { GatewayCall } from "../../../../src/node/runtime/replies/gateway-port.ts";
import { Relay } from "../../../../src/node/runtime/requests/relay.ts";
import type { RequestOf } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import type {
  Compare,
  KeyValue,
  RequestOp,
} from "../../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../../src/system/etcd-protocol/schema.ts";
import { ALL_KEYS, bytes, pairs, SimulatedEtcdApi } from "./simulated-etcd-api.ts";

type Operation = Sparse<RequestOp>;

const put = (key: string, value = "new"): Operation => ({
  requestPut: { key: bytes(key), value: bytes(value), prevKv: true },
});
const remove = (key: string, end = ""): Operation => ({
  requestDeleteRange: { key: bytes(key), rangeEnd: bytes(end), prevKv: true },
});
const nested = (requestTxn: RequestOf<"KV.Txn">): Operation => ({ requestTxn });
const LIST: Operation = { requestRange: ALL_KEYS };
const NEVER: Sparse<Compare> = { key: bytes("a"), target: "VERSION", result: "LESS", version: 0 };

t.test("each range sees the writes before it, and none after it", async (t) => {
  const api = await SimulatedEtcdApi.at("follower", t, "a=1", "b=2", "c=3", "d=4");
  const success = [LIST, put("b"), LIST, remove("c"), remove("c", "e"), LIST, put("aa"), LIST];
  const { responses, header } = await api.ask("KV.Txn", { success });
  const lists = responses.flatMap(({ responseRange }) => responseRange ?? []);
  t.same(
    lists.map(({ kvs, count, header }) => `${pairs(kvs).join(" ")}, ${count} at ${header?.revision}`),
    ["a=1 b=2 c=3 d=4, 4 at 5", "a=1 b=new c=3 d=4, 4 at 6", "a=1 b=new, 2 at 6", "a=1 aa=new b=new, 3 at 6"],
  );
  t.same(pairs([responses[1]?.responsePut?.prevKv, responses[6]?.responsePut?.prevKv]), ["b=2", "none"]);
  t.same(
    pairs(responses[4]?.responseDeleteRange?.prevKvs),
    ["d=4"],
    "a key that is deleted twice counts once",
  );
  t.equal(header?.revision, 6);
});

t.test(
  "compares follow etcd for absent keys, empty ranges and numbers that kvd cannot represent",
  async (t) => {
    const api = await SimulatedEtcdApi.with(t, "a=1", "b=2");
    const cases: [Sparse<Compare>, boolean][] = [
      [{ key: bytes("a"), target: "VALUE", result: "NOT_EQUAL", value: bytes("2") }, true],
      [{ key: bytes("none"), target: "VALUE", result: "NOT_EQUAL", value: bytes("2") }, false],
      [{ ...ALL_KEYS, target: "MOD", result: "LESS", modRevision: 3 }, false],
      [{ ...ALL_KEYS, target: "CREATE", result: "GREATER", createRevision: 1 }, true],
      [{ key: bytes("b"), rangeEnd: bytes("a"), target: "VERSION" }, true],
      [{ key: bytes("b"), rangeEnd: bytes("a"), target: "VALUE" }, false],
      [{ key: bytes("a"), target: "MOD", result: "GREATER", modRevision: -1 }, true],
      [{ key: bytes("a"), target: "LEASE", lease: 2n ** 62n }, false],
      [{ key: bytes("a"), target: "LEASE" }, true],
    ];
    // The etcd listener evaluates the compares of a transaction that only reads, and the store those of any other.
    for (const success of [[], [remove("none")]])
      for (const [index, [compare, holds]] of cases.entries())
        t.equal((await api.ask("KV.Txn", { compare: [compare], success })).succeeded, holds, `case ${index}`);
    const empty = await api.ask("KV.Txn", { success: [nested({})] });
    t.match(empty, {
      succeeded: true,
      header: { revision: 3 },
      responses: [{ responseTxn: { succeeded: true } }],
    });
  },
);

t.test("a transaction with a fault is refused, and writes nothing", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "a=1");
  const future: Operation = { requestRange: { key: bytes("a"), revision: 9 } };
  const foreignLease: Operation = { requestPut: { key: bytes("c"), lease: -1n } };
  const lists = (count: number): Operation[] => Array.from({ length: count }, () => LIST);
  const cases: [Operation[], RegExp][] = [
    [lists(128), /too many operations/],
    [[nested({ success: lists(127) })], /too many operations/],
    [Array.from({ length: 20 }, () => nested({ success: lists(60) })), /too many operations/],
    [[{}], /key not found/],
    [[put("b")], /duplicate key/],
    [[nested({ failure: [remove("a", "\0")] })], /duplicate key/],
    [[{ requestPut: { key: bytes("c"), ignoreValue: true } }], /key not found/],
    [[foreignLease], /lease not found/],
    [[put("k".repeat(1921))], /request is too large/],
    [[put("c", "v".repeat(1_600_000))], /request is too large/],
    [
      [Array.from({ length: 17 }).reduce<Operation>((inner) => nested({ success: [inner] }), LIST)],
      /nested too deeply/,
    ],
    [[nested({ success: [future] })], /future revision/],
  ];
  for (const [operations, error] of cases)
    await t.rejects(api.ask("KV.Txn", { success: [put("b"), ...operations] }), error);
  t.same(await api.contents(), ["a=1"]);
  const branches = { compare: [NEVER], success: [put("b", "x"), future, foreignLease], failure: [put("b")] };
  await api.ask("KV.Txn", { success: [nested(branches)] });
  t.same(await api.contents(), ["a=1", "b=new"], "a branch that does not run may have these faults");
});

t.test("a large reply is whole although the leader has died before it could answer", async (t) => {
  const old = `a=${"x".repeat(10_000)}`;
  const api = await SimulatedEtcdApi.at("follower", t, old);
  const { cluster } = api;
  const leader = cluster.nodes.findIndex((node) => node.status().role === "leader");
  const repeats = t.capture(GatewayCall.prototype, "repeatAt", GatewayCall.prototype.repeatAt);
  // Otherwise the follower would answer by itself.
  t.capture(Relay.prototype, "onProposed");
  const { onReply } = Relay.prototype;
  const replies = t.capture(
    Relay.prototype,
    "onReply",
    function (this: Relay, ...reply: Parameters<typeof onReply>) {
      if (replies.calls.length > 0) return onReply.apply(this, reply);
      cluster.gatewayStreams[leader]?.timers.soon(() => cluster.kill(leader));
    },
  );
  const get: Operation = { requestRange: { key: bytes("a") } };
  const { responses, header } = await api.ask("KV.Txn", { success: [get, put("a")] });
  t.ok(repeats().length > 0, "the write was sent again");
  t.same(pairs([responses[0]?.responseRange?.kvs[0], responses[1]?.responsePut?.prevKv]), [old, old]);
  t.same([header?.revision, (await api.wait(api.client.floor())).revision], [3, 3]);
});

t.test(
  "the etcd listener reads the pages that its node has left out, and without them a write's outcome is unknown",
  async (t) => {
    const api = await SimulatedEtcdApi.with(t, "a=1");
    api.nodeStream.unsentBytes = 2 ** 20 + 1;
    const { responses } = await api.ask("KV.Txn", { success: [put("a", "2"), LIST] });
    t.same(pairs([responses[0]?.responsePut?.prevKv, responses[1]?.responseRange?.kvs[0]]), ["a=1", "a=2"]);
    api.intercept = ({ kind }) =>
      kind === "range" ? failure("compacted", "not_applied", "gone") : undefined;
    await t.rejects(api.ask("KV.Txn", { success: [put("a")] }), {
      code: "Unavailable",
      message: /timed out/,
    });
    await t.rejects(api.ask("KV.Txn", { success: [LIST] }), /has been compacted/);
  },
);

t.test("a reply is whole although its records exceed the pages of one call", async (t) => {
  const keys = ["a", "b", "c", "d"];
  const api = await SimulatedEtcdApi.with(t, ...keys.map((key) => `${key}=${key.repeat(600_000)}`));
  const gets = keys.map((key): Operation => ({ requestRange: { key: bytes(key) } }));
  const sizes = (kvs: readonly KeyValue[] = []) => kvs.map(({ value }) => value.length);
  const read = await api.ask("KV.Txn", { success: gets });
  t.same(
    read.responses.flatMap(({ responseRange }) => sizes(responseRange?.kvs)),
    keys.map(() => 600_000),
  );
  const { responses } = await api.ask("KV.Txn", { success: [remove("a", "z")] });
  t.same(
    sizes(responses[0]?.responseDeleteRange?.prevKvs),
    keys.map(() => 600_000),
  );
});

t.test("a principal's transaction that reads beyond its prefix writes nothing", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "secret=1");
  api.rights = { id: "app", role: "read-write", prefix: bytes("app/") };
  await t.rejects(api.ask("KV.Txn", { success: [put("app/a"), LIST] }), /permission denied/);
  await t.rejects(api.ask("KV.Range", { ...ALL_KEYS, countOnly: true }), /permission denied/);
  await t.rejects(api.ask("KV.Compact", { revision: 2 }), /permission denied/);
  t.same(await api.contents(), ["secret=1"]);
  const own: Operation = { requestRange: { key: bytes("app/"), rangeEnd: bytes("app0") } };
  const { responses } = await api.ask("KV.Txn", { success: [put("app/a"), own] });
  t.same(pairs(responses[1]?.responseRange?.kvs), ["app/a=new"]);
});

t.test("a transaction that deletes a range may take longer than other requests", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "a=1", "b=2", "c=3");
  const writes = t.capture(api.gateway.stream, "start", api.gateway.stream.start);
  for (const operation of [remove("c"), remove("a", "c")]) await api.ask("KV.Txn", { success: [operation] });
  t.same(
    writes().map(({ args: [{ timeoutMs }] }) => timeoutMs),
    [7000, 600_000],
  );
});

t.test("a serializable transaction counts none of the keys of a delete that is under way", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  const { client, cluster, node } = api;
  const { revision } = await api.wait(
    client.putAll(Array.from({ length: 300 }, (_, key) => [`a/${key}`, ""])),
  );
  const reached = () => (cluster.nodes[node]?.status().revision ?? 0) - revision;
  const deleting = client.deleteRange({ prefix: "a/", stepKeys: 1 });
  await cluster.runFor(1000, () => reached() > 3);
  t.ok(reached() > 3 && reached() < 200, `${reached()} steps were taken`);
  const requestRange = { key: bytes("a/"), rangeEnd: bytes("a0"), serializable: true, countOnly: true };
  const { responses } = await api.ask("KV.Txn", { success: [{ requestRange }] });
  t.equal(responses[0]?.responseRange?.count, 0);
  await api.wait(deleting);
});
