import t from "tap";
import type { GrpcClient } from "../../src/system/etcd-protocol/grpc-client.ts";
import { ownEtcdApi } from "../framework/etcd/shared-etcd-api.ts";
import { until } from "../framework/until.ts";

const VALUE = new Uint8Array(256 * 1024);
const NO_SPACE = { code: "ResourceExhausted", message: "etcdserver: mvcc: database space exceeded" };

/** Returns the revision. */
async function put(etcd: GrpcClient, key: string): Promise<number> {
  return (await etcd.call("KV.Put", { key: Buffer.from(key), value: VALUE })).header?.revision ?? 0;
}

t.test("an etcd listener with a quota", { timeout: 300_000 }, async (t) => {
  const { etcd, client, url } = await ownEtcdApi(t, { startArguments: ["--disk-quota", "8MiB"] });
  const compact = (revision = 0) => etcd.call("KV.Compact", { revision });
  const alarms = async () => (await etcd.call("Maintenance.Alarm", {})).alarms;
  const fill = async (prefix: string) => {
    for (let count = 0; count < 1000; count++) await put(etcd, `${prefix}/${count}`);
  };

  await t.test("compacted history gives way before a write is refused", async (t) => {
    for (let count = 1; count <= 96; count++) {
      const revision = await put(etcd, "one");
      if (count % 8 === 0) await compact(revision);
    }
    t.ok((await client.floor()).compacted > 0);
    t.same(await alarms(), []);
  });

  await t.test("a full store refuses writes as etcd does, and stays ready", async (t) => {
    await t.rejects(fill("filler"), NO_SPACE);
    await t.rejects(etcd.call("Lease.LeaseGrant", { TTL: 60 }), NO_SPACE);
    // A client that retried would outlast this test.
    await t.rejects(client.put("a", "b", { timeoutMs: 600_000 }), { message: /quota is exhausted/ });
    t.same(await alarms(), [{ memberID: 1n, alarm: "NOSPACE" }]);
    for (const path of ["/health", "/health?serializable=true", "/health?exclude=CORRUPT"])
      await until(`${path} has the alarm`, async () =>
        (await (await fetch(url + path)).text()).includes("NOSPACE"),
      );
    for (const path of ["/readyz", "/livez", "/health?exclude=CORRUPT&exclude=NOSPACE"])
      await until(`${path} is healthy`, async () => (await fetch(url + path)).ok);
  });

  await t.test("the first write after a delete and its compaction is taken", async (t) => {
    const range = { key: Buffer.from("filler/"), rangeEnd: Buffer.from("filler0") };
    const { header, deleted } = await etcd.call("KV.DeleteRange", range);
    // The log counts towards the quota, so its truncation may have made room for a few more writes.
    await t.rejects(fill("early"), NO_SPACE);
    const past = await etcd.call("KV.Range", { ...range, revision: header!.revision - 1, countOnly: true });
    t.equal(past.count, deleted, "history that nobody has compacted stays");
    await compact(header?.revision);
    await t.resolves(put(etcd, "late"));
    t.same(await alarms(), []);
  });
});
