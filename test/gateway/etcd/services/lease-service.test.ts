import { Readable } from "node:stream";
import t from "tap";
import { prefixGrant } from "../../../../src/core/kv/access/grants.ts";
import { bytes, SimulatedEtcdApi } from "./simulated-etcd-api.ts";

/** Sends the ids on one stream, and returns each answer as `ID:TTL`. */
async function renew(api: SimulatedEtcdApi, ids: readonly bigint[]): Promise<string[]> {
  const responses = api.leases.LeaseKeepAlive(Readable.from(ids.map((ID) => ({ ID }))), api.call());
  return (await api.wait(Readable.from(responses).toArray())).map(({ ID, TTL }) => `${ID}:${TTL}`);
}

t.test("a grant reports the time to live that it got, and picks an id with large low bits", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  const { ID, TTL } = await api.ask("Lease.LeaseGrant", { TTL: -5 });
  t.equal(TTL, 2);
  t.ok(BigInt.asIntN(32, ID) >= 2 ** 24, `CoreDNS may take ${ID} as a TTL`);
  t.ok(ID < 1e14, `Lua writes ${ID} exactly`);
  await api.ask("Lease.LeaseGrant", { ID: ID + 1n });
  t.equal((await api.ask("Lease.LeaseGrant", {})).ID, ID + 2n, "ids ascend, and pass over one that is taken");
  t.match(await api.ask("Lease.LeaseGrant", { ID: 5n, TTL: 9e9 }), { ID: 5n, TTL: 3650 * 86_400 });
  await t.rejects(api.ask("Lease.LeaseGrant", { ID: 5n }), /lease already exists/);
  await t.rejects(api.ask("Lease.LeaseGrant", { TTL: 9e9 + 1 }), /too large lease TTL/);
});

t.test("an id keeps all 64 bits in lists, keys, compares and the history", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  const key = bytes("a");
  for (const ID of [-1n, 1n - 2n ** 63n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 63n - 1n]) {
    t.equal((await api.ask("Lease.LeaseGrant", { ID, TTL: 60 })).ID, ID);
    t.same((await api.ask("Lease.LeaseLeases", {})).leases, [{ ID }]);
    t.same(await renew(api, [ID, ID - 1n]), [`${ID}:60`, `${ID - 1n}:0`]);
    const { header } = await api.ask("KV.Put", { key, lease: ID });
    const compare = [
      { key, target: "LEASE", result: "EQUAL", lease: ID },
      { key, target: "LEASE", result: "GREATER", lease: ID - 1n },
      { key, target: "LEASE", result: ID < 0n ? "LESS" : "GREATER", lease: 0n },
    ] as const;
    t.ok((await api.ask("KV.Txn", { compare })).succeeded);
    t.equal((await api.ask("KV.Range", { key })).kvs[0]?.lease, ID);
    await api.ask("Lease.LeaseRevoke", { ID });
    t.equal((await api.ask("KV.Range", { key, revision: header?.revision })).kvs[0]?.lease, ID);
  }
});

t.test("a lease lives while it is renewed, and is unknown once it has ended", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  await api.ask("Lease.LeaseGrant", { ID: 5n, TTL: 10 });
  await api.ask("KV.Put", { key: bytes("a"), lease: 5n });
  await api.cluster.runFor(6000);
  const left = await api.ask("Lease.LeaseTimeToLive", { ID: 5n, keys: true });
  t.same([left.TTL, left.grantedTTL, `${left.keys}`], [3, 10, "a"]);
  t.same(await renew(api, [-1n, 6n, 5n, 0n]), ["-1:0", "6:0", "5:10", "0:0"], "answers keep their order");
  t.equal((await api.ask("Lease.LeaseTimeToLive", { ID: 5n })).TTL, 9);
  t.match(await api.ask("Lease.LeaseRevoke", { ID: 5n }), { header: { revision: 3 } });
  t.same(await api.contents(), []);
  for (const ID of [5n, 2n ** 60n]) {
    t.match(await api.ask("Lease.LeaseTimeToLive", { ID }), { ID, TTL: -1, header: { revision: 3 } });
    await t.rejects(api.ask("Lease.LeaseRevoke", { ID }), /requested lease not found/);
  }
});

t.test("the list has every lease, also beyond one page", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  for (const ID of [1n, 2n, 3n]) await api.ask("Lease.LeaseGrant", { ID, TTL: 600 });
  api.intercept = (question) => ({ ...question, limit: 2 });
  t.same((await api.ask("Lease.LeaseLeases", {})).leases, [{ ID: 1n }, { ID: 2n }, { ID: 3n }]);
});

t.test("a principal with a prefix reaches only its own leases", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  await api.ask("Lease.LeaseGrant", { ID: 1n, TTL: 600 });
  api.rights = { id: "app", role: "read-write", prefix: bytes("app/") };
  await api.ask("Lease.LeaseGrant", { ID: 2n, TTL: 600 });
  t.same(await renew(api, [1n, 2n]), ["1:0", "2:600"]);
  t.equal((await api.ask("Lease.LeaseTimeToLive", { ID: 1n })).TTL, -1);
  await t.rejects(api.ask("Lease.LeaseRevoke", { ID: 1n }), /lease not found/);
  await t.rejects(api.ask("KV.Put", { key: bytes("app/a"), lease: 1n }), /lease not found/);
  t.same((await api.ask("Lease.LeaseLeases", {})).leases, [{ ID: 2n }]);
});

t.test("a user restricted by --read and --write lists its own leases, across pages", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  const grants = [prefixGrant("read", bytes("app/")), prefixGrant("write", bytes("app/"))];
  for (const [index, id] of ["ada", "bob", "bob", "bob", "ada"].entries()) {
    api.rights = { id, role: "none", prefix: bytes(""), grants, isIsolated: true };
    await api.ask("Lease.LeaseGrant", { ID: BigInt(index + 1), TTL: 600 });
  }
  api.intercept = (question) => ({ ...question, limit: 2 });
  t.same((await api.ask("Lease.LeaseLeases", {})).leases, [{ ID: 1n }, { ID: 5n }]);
});

t.test("a user gets the list, and a lease's keys, only if it may read them all", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  for (const [lease, key] of [
    [1n, "app/a"],
    [2n, "other"],
  ] as const) {
    await api.ask("Lease.LeaseGrant", { ID: lease, TTL: 600 });
    await api.ask("KV.Put", { key: bytes(key), lease });
  }
  const grants = [prefixGrant("read", bytes("app/"))];
  api.rights = { id: "ada", role: "none", prefix: bytes(""), grants };
  await t.rejects(api.ask("Lease.LeaseLeases", {}), /permission denied/);
  await t.rejects(api.wait(api.client.limitedTo(api.rights).leases()), /cannot list all leases/);
  await t.rejects(api.ask("Lease.LeaseTimeToLive", { ID: 2n, keys: true }), /permission denied/);
  t.equal((await api.ask("Lease.LeaseTimeToLive", { ID: 2n })).grantedTTL, 600);
  await api.wait(api.client.revokeLease(2));
  t.same((await api.ask("Lease.LeaseLeases", {})).leases, [{ ID: 1n }]);
});

t.test("TimeToLive lists all keys of a lease", async (t) => {
  const api = await SimulatedEtcdApi.with(t);
  const { ID } = await api.ask("Lease.LeaseGrant", { TTL: 600 });
  for (let part = 0; part < 15; part++) {
    const puts = Array.from({ length: 100 }, (_, at) => ({
      requestPut: { key: bytes(`${part}/${at}`), lease: ID },
    }));
    await api.ask("KV.Txn", { success: puts });
  }
  t.equal((await api.ask("Lease.LeaseTimeToLive", { ID, keys: true })).keys.length, 1_500);
});
