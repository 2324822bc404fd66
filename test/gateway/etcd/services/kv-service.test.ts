import t from "tap";
import { ALL_KEYS, bytes, pairs, SimulatedEtcdApi } from "./simulated-etcd-api.ts";

const key = bytes("a");

t.test("a put can keep the value or the lease, and returns what it replaced", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "a=1");
  await api.ask("Lease.LeaseGrant", { ID: 7n, TTL: 600 });
  await api.ask("KV.Put", { key, lease: 7n, ignoreValue: true });
  const { header, prevKv } = await api.ask("KV.Put", {
    key,
    value: bytes("2"),
    ignoreLease: true,
    prevKv: true,
  });
  t.match(header, { revision: 4, memberId: 1n });
  t.same(pairs([prevKv]), ["a=1"]);
  t.match((await api.ask("KV.Range", { key })).kvs, [
    { createRevision: 2, modRevision: 4, version: 3, lease: 7n },
  ]);
  t.equal((await api.ask("KV.Put", { key: bytes("new"), prevKv: true })).prevKv, undefined);
});

t.test("a bad put gets the error that etcd names first, and writes nothing", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  for (const [request, message] of [
    [{ value: key, ignoreValue: true }, "key is not provided"],
    [{ key, value: key, ignoreValue: true, lease: 1n, ignoreLease: true }, "value is provided"],
    [{ key, lease: 1n, ignoreLease: true }, "lease is provided"],
    [{ key, lease: 1n, ignoreValue: true }, "requested lease not found"],
    [{ key, lease: 2n ** 62n }, "requested lease not found"],
    [{ key, ignoreLease: true }, "key not found"],
    [{ key: new Uint8Array(1921) }, "request is too large"],
  ] as const)
    await t.rejects(api.ask("KV.Put", request), { message: `etcdserver: ${message}` }, message);
  t.same(await api.contents(), []);
});

t.test("a delete counts its keys and returns them, and takes a revision only if it finds one", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "a=1", "b=2", "c=3", "d=4");
  const inverted = await api.ask("KV.DeleteRange", { key: bytes("d"), rangeEnd: key });
  t.match(inverted, { deleted: 0, header: { revision: 5 } });
  t.match(await api.ask("KV.DeleteRange", { key }), { deleted: 1, header: { revision: 6 } });
  const { prevKvs } = await api.ask("KV.DeleteRange", { key, rangeEnd: bytes("d"), prevKv: true });
  t.same(pairs(prevKvs), ["b=2", "c=3"]);
  t.match(await api.ask("KV.DeleteRange", ALL_KEYS), { deleted: 1, header: { revision: 8 } });
});

t.test(
  "Compact ends reads below its revision for the etcd listener's callers, but not for kvd's own clients",
  async (t) => {
    const api = await SimulatedEtcdApi.with(t, "a=1", "a=2", "a=3");
    t.match(await api.ask("KV.Compact", { revision: 3 }), { header: { revision: 4 } });
    const past = await api.ask("KV.Range", { key, revision: 3 });
    t.same([pairs(past.kvs), past.header?.revision], [["a=2"], 4]);
    await t.rejects(api.ask("KV.Range", { key, revision: 2 }), /has been compacted/);
    await t.rejects(api.ask("KV.Range", { key, revision: 5 }), /is a future revision/);
    await t.rejects(api.ask("KV.Compact", { revision: 3 }), /has been compacted/);
    for (const revision of [5, 2 ** 60])
      await t.rejects(api.ask("KV.Compact", { revision }), /is a future revision/);
    t.equal((await api.wait(api.client.get("a", { revision: 2 }))).record?.version, 1);
  },
);
