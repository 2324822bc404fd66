import t from "tap";
import { hashKeys } from "../../../../src/gateway/etcd/services/hash.ts";
import { bytes, SimulatedEtcdApi } from "./simulated-etcd-api.ts";

const hashAt = (api: SimulatedEtcdApi, revision = 0) => api.wait(hashKeys(revision, api.call()));

t.test("stores have the same hash only if their keys, values and revisions are the same", async (t) => {
  const stores = [["a=1", "b=2"], ["a=1", "b=2"], ["a=1", "b=3"], ["a=1", "c=2"], ["b=2", "a=1"], []];
  const hashes: number[] = [];
  for (const entries of stores) hashes.push((await hashAt(await SimulatedEtcdApi.with(t, ...entries))).hash);
  t.same(
    hashes.map((hash) => hashes.indexOf(hash)),
    [0, 0, 2, 3, 4, 5],
  );
});

t.test("a revision keeps its hash for as long as it can be read", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "a=1", "b=2");
  const { hash, compactRevision } = await hashAt(api);
  t.equal(compactRevision, -1);
  await api.ask("KV.DeleteRange", { key: bytes("a") });
  await api.ask("KV.Compact", { revision: 3 });
  t.match(await hashAt(api, 3), { hash, header: { revision: 4 }, compactRevision: 3, hashRevision: 3 });
  await t.rejects(hashAt(api, 2), /compacted/);
  await t.rejects(hashAt(api, 5), /future revision/);
});
