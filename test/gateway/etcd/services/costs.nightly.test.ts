// What Kubernetes' calls cost, counted at the etcd listener of a follower in an encrypted cluster.
import t, { type Test } from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { UNSENT_BYTES_MAX } from "../../../../src/core/wire/port-codec.ts";
import { kvService } from "../../../../src/gateway/etcd/services/kv-service.ts";
import { watchService } from "../../../../src/gateway/etcd/services/watch-service.ts";
import { ValueReferences } from "../../../../src/node/storage/state/value-references.ts";
import type { RequestOf } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import type { WatchResponse } from "../../../../src/system/etcd-protocol/messages.generated.ts";
import { newToken } from "../../../../src/system/io/principal-token.ts";
import { callOf } from "../../../framework/etcd/etcd-call.ts";
import { under } from "../../../framework/etcd/watcher.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";
import { bytes, sent } from "./simulated-etcd-api.ts";

const VALUE = new Uint8Array(4096).fill(7);
const KEYS = Array.from({ length: 64 }, (_, index) => `pods/${100 + index}`);

async function openEtcdApi(t: Test) {
  const cluster = new KeyedCluster();
  const { revision } = await cluster.ended(cluster.admin.putAll(KEYS.map((key) => [key, VALUE] as const)));
  // Members that have just met measure their paths.
  await cluster.runFor(1000);
  const follower = cluster.nodes.findIndex((node) => node.status().role !== "leader");
  const [node, stream] = [
    present(cluster.nodes[follower], "one follows"),
    present(cluster.gatewayStreams[follower], "one follows"),
  ];
  const gateway = cluster.gateway(follower);
  const { client, port } = gateway;
  const over = new AbortController();
  t.teardown(() => over.abort());
  await cluster.ended(client.floor());
  const call = { ...callOf(port), signal: over.signal };
  const kv = kvService(128);
  const ask = async (request: RequestOf<"KV.Txn">) =>
    sent("TxnResponse", await kv.Txn(sent("TxnRequest", request), call));
  return {
    cluster,
    follower,
    client,
    stream,
    revision,
    list: async (request: RequestOf<"KV.Range">) =>
      sent("RangeResponse", await kv.Range(sent("RangeRequest", { ...under("pods"), ...request }), call)),
    txn: ask,
    put: async (request: RequestOf<"KV.Put">) =>
      sent("PutResponse", await kv.Put(sent("PutRequest", request), call)),
    update(name: string, modRevision = revision) {
      const key = bytes(name);
      const branches = {
        success: [{ requestPut: { key, value: VALUE } }],
        failure: [{ requestRange: { key } }],
      };
      return ask({ compare: [{ key, target: "MOD", modRevision }], ...branches });
    },
    /** Returns the list to which the events will be added. */
    async watch() {
      const events: WatchResponse["events"][number][] = [];
      async function* requests() {
        yield sent("WatchRequest", { createRequest: { ...under("pods"), prevKv: true } });
      }
      const { Watch } = watchService(gateway);
      void (async () => {
        for await (const response of Watch(requests(), call))
          events.push(...sent("WatchResponse", response).events);
      })();
      await cluster.runFor(200);
      return events;
    },
    /** The size of each message on the stream, and of all on the network together, in whole values. */
    async costOf<Answer>(act: () => Promise<Answer>) {
      const { applied } = node.status();
      for (const way of [stream, stream.other, cluster]) way.sent.length = 0;
      const answer = await cluster.ended(act());
      await cluster.runFor(40);
      const values = (length: number): number => Math.floor(length / VALUE.length);
      const cost = {
        slots: node.status().applied - applied,
        toNode: stream.sent.map(values),
        toGateway: stream.other.sent.map(values),
        onNetwork: values(cluster.sent.reduce((sum, length) => sum + length, 0)),
      };
      return { answer, cost };
    },
  };
}

t.test(
  "an update is one slot and one message each way, and its value crosses the network three times",
  async (t) => {
    const api = await openEtcdApi(t);
    const { answer, cost } = await api.costOf(() => api.update("pods/100"));
    t.ok(answer.succeeded);
    t.same(cost, { slots: 1, toNode: [1], toGateway: [0], onNetwork: 3 });
    const conflict = await api.costOf(() => api.update("pods/100"));
    t.equal(conflict.answer.responses?.[0]?.responseRange?.kvs?.[0]?.modRevision, api.revision + 1);
    t.same(
      conflict.cost,
      { slots: 1, toNode: [1], toGateway: [1, 0], onNetwork: 3 },
      "a conflict is one call too, and the node adds the record from its own copy",
    );
  },
);

t.test("previous values need no second call, and do not cross the network", async (t) => {
  const api = await openEtcdApi(t);
  const put = await api.costOf(() => api.put({ key: bytes("pods/100"), prevKv: true }));
  t.same(
    [put.answer.prevKv?.value.length, put.cost],
    [4096, { slots: 1, toNode: [0], toGateway: [1, 0], onNetwork: 0 }],
  );
  const requestDeleteRange = { key: bytes("pods/101"), rangeEnd: bytes("pods/111"), prevKv: true };
  const { answer, cost } = await api.costOf(() => api.txn({ success: [{ requestDeleteRange }] }));
  t.equal(answer.responses[0]?.responseDeleteRange?.prevKvs.length, 10);
  t.same(cost, { slots: 1, toNode: [0], toGateway: [10, 0], onNetwork: 0 });
});

t.test("a range after a put of its transaction needs no second call", async (t) => {
  const api = await openEtcdApi(t);
  const success = [
    { requestPut: { key: bytes("pods/0") } },
    { requestRange: { ...under("pods"), limit: 3 } },
  ];
  const { answer, cost } = await api.costOf(() => api.txn({ success }));
  t.same(
    [answer.responses[1]?.responseRange?.count, cost],
    [65, { slots: 1, toNode: [0], toGateway: [2, 0], onNetwork: 0 }],
  );
});

t.test("a transaction that only reads is one call, and takes no slot", async (t) => {
  const api = await openEtcdApi(t);
  const key = bytes("pods/100");
  const { answer, cost } = await api.costOf(() =>
    api.txn({
      compare: [{ key, target: "MOD", modRevision: api.revision }],
      success: [{ requestRange: { key } }, { requestRange: { ...under("pods"), limit: 2 } }],
    }),
  );
  t.same(
    answer.responses.map(({ responseRange }) => [responseRange?.kvs.length, responseRange?.count]),
    [
      [1, 1],
      [2, 64],
    ],
  );
  t.same(cost, { slots: 0, toNode: [0], toGateway: [0, 1, 2, 0], onNetwork: 0 });
});

t.test(
  "a nested guard that fails needs no second call, whether or not the transaction may write",
  async (t) => {
    const api = await openEtcdApi(t);
    const key = bytes("pods/100");
    for (const [step, slots, toGateway] of [
      [{ requestPut: { key } }, 1, [1, 0]],
      [{ requestRange: { key: bytes("none") } }, 0, [0, 0, 1, 0]],
    ] as const) {
      const compare = [{ key, target: "MOD", modRevision: api.revision + 1 } as const];
      const requestTxn = { compare, success: [step], failure: [{ requestRange: { key } }] };
      const { answer, cost } = await api.costOf(() => api.txn({ success: [{ requestTxn }] }));
      t.equal(answer.responses[0]?.responseTxn?.responses[0]?.responseRange?.kvs[0]?.value.length, 4096);
      t.same(cost, { slots, toNode: [0], toGateway, onNetwork: 0 });
    }
  },
);

t.test("a get is one message each way", async (t) => {
  const api = await openEtcdApi(t);
  const { cost } = await api.costOf(() => api.list({ key: bytes("pods/100"), rangeEnd: bytes("") }));
  t.same(cost, { slots: 0, toNode: [0], toGateway: [1], onNetwork: 0 });
});

t.test("updates share slots as puts do", async (t) => {
  const api = await openEtcdApi(t);
  const { answer, cost } = await api.costOf(() => Promise.all(KEYS.map((key) => api.update(key))));
  t.ok(answer.every(({ succeeded }) => succeeded));
  t.ok(cost.slots <= KEYS.length / 4, `${cost.slots} slots`);
});

t.test(
  "a page with its count is one message each way, also after a page from another etcd listener",
  async (t) => {
    const api = await openEtcdApi(t);
    const { revision } = api;
    const pages = [
      [{}, 64],
      [{ key: bytes("pods/109\0"), revision }, 54],
      [{ key: bytes("pods/129\0"), revision }, 34],
    ] as const;
    for (const [request, count] of pages) {
      const { answer, cost } = await api.costOf(() => api.list({ ...request, limit: 10 }));
      t.same([answer.kvs.length, answer.count, answer.more], [10, count, true]);
      t.same(cost, { slots: 0, toNode: [0], toGateway: [10], onNetwork: 0 });
    }
  },
);

t.test("a compare of revisions and a list of keys read no value from the disk", async (t) => {
  const api = await openEtcdApi(t);
  const { cluster, client } = api;
  const { leaseId } = await cluster.ended(client.grantLease({ ttlMs: 600_000 }));
  // The last flush that was written stays in memory, so another one has to follow it.
  for (const key of ["pods/leased", "other"]) {
    await cluster.ended(client.put(key, VALUE, { leaseId }));
    await cluster.runFor(8000);
  }
  const reads = t.capture(ValueReferences.prototype, "resolve", ValueReferences.prototype.resolve);
  const { kvs } = await cluster.ended(api.list({ keysOnly: true }));
  t.same(
    kvs.map(({ lease }) => lease),
    [...KEYS.map(() => 0n), BigInt(leaseId)],
  );
  await cluster.ended(client.range({ keysOnly: true }));
  await cluster.ended(api.update("pods/100"));
  t.equal(reads().length, 0);
  await cluster.ended(client.get("pods/101"));
  t.equal(reads().length, 1, "a get does read one");
});

t.test("an event is one message with both values, and the etcd listener does not ask for it", async (t) => {
  const api = await openEtcdApi(t);
  const events = await api.watch();
  for (const key of KEYS.slice(0, 3)) {
    const { cost } = await api.costOf(() => api.cluster.admin.put(key, VALUE));
    t.same(cost, { slots: 1, toNode: [], toGateway: [2], onNetwork: 3 });
  }
  t.same(
    events.map(({ prevKv }) => prevKv?.value.length),
    [4096, 4096, 4096],
  );
});

t.test("a watch gets each change once, although pages fill and the stream is full", async (t) => {
  const { cluster, stream, watch } = await openEtcdApi(t);
  const events = await watch();
  const revisions: number[] = [];
  for (let round = 0; round < 20; round++) {
    stream.other.unsentBytes = round === 2 || round === 12 ? UNSENT_BYTES_MAX : 0;
    revisions.push((await cluster.ended(cluster.admin.put("pods/large", new Uint8Array(100_000)))).revision);
    await cluster.runFor(40);
  }
  await cluster.runFor(20_000, () => events.length >= revisions.length);
  t.same(
    events.map(({ kv }) => kv?.modRevision),
    revisions,
  );
});

t.test(
  "the node checks the rights of the etcd listener's callers, also after it has started again",
  async (t) => {
    const { cluster, follower } = await openEtcdApi(t);
    await cluster.principal(newToken("app"), "app/");
    const stored = present(cluster.nodes[follower]?.principals().get("app"), "it was created");
    // This etcd listener believes that the principal may do everything.
    const port = cluster.gateway(follower).port.with({ rights: { ...stored, id: "app", prefix: bytes("") } });
    const put = (key: string) =>
      port.execute({ kind: "put", key: bytes(key), value: VALUE, previous: false });
    const own = { start: bytes("app/"), end: bytes("app0"), limit: 1, keysOnly: false };
    const list = (end?: Uint8Array) =>
      port.read({ kind: "range", ...own, bytesMax: 1, alsoCounts: { ...own, end } });
    t.equal(await cluster.codeOf(put("app/a")), "done");
    t.equal(await cluster.codeOf(list(own.end)), "done");
    t.equal(await cluster.codeOf(put("pods/100")), "forbidden");
    t.equal(await cluster.codeOf(port.read({ kind: "get", key: bytes("pods/100") })), "forbidden");
    t.equal(await cluster.codeOf(list()), "forbidden");
    const success = [own, { ...own, end: undefined }].map((page) => ({
      ...page,
      counts: false,
      isBefore: false,
    }));
    const { pages } = await cluster.ended(port.read({ kind: "floor" }, { success, failure: [] }));
    t.equal(pages.length, 1, "it adds only the pages that the caller may read");
  },
);
