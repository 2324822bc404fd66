import t from "tap";
import { Client } from "../../../src/client/client.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

for (const [what, options] of [
  ["the leader's lease", {}],
  ["a bound on staleness", { consistency: "stale", maxStalenessMs: 1_000 }],
] as const) {
  t.test(`${what} does not outlast a suspension of the machine`, async (t) => {
    const { cluster, client, ended, leader } = virtualCluster(3);
    await ended(client.operator.setLeaderLease(300));
    await ended(client.put("key", "old"));
    await cluster.runFor(500);
    const sleeper = leader();
    const host = cluster.newHost("c2");
    host.start(() => undefined);
    for (const { name } of cluster.members) if (name !== sleeper.name) cluster.network.cut(host.name, name);
    const reader = new Client({ endpoints: [sleeper.address] }, cluster.seams(host));
    await ended(reader.get("key"));
    sleeper.host.suspend();
    for (const { name } of cluster.members) cluster.network.cut(name, sleeper.name);
    await ended(client.put("key", "new"));
    await cluster.runFor(1_500);
    sleeper.host.resume();
    await t.rejects(ended(reader.get("key", { ...options, timeoutMs: 1_000 })));
  });
}

t.test("a client knows that its lease has ended while its machine was suspended", async (t) => {
  const { cluster, ended } = virtualCluster(3);
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  const client = new Client(
    { endpoints: cluster.members.map(({ address }) => address) },
    cluster.seams(host),
  );
  const { leaseId } = await ended(client.grantLease({ ttlMs: 5_000 }));
  const held = await ended(client.holdLease(leaseId));
  t.ok(held.isHeld);
  host.suspend();
  await cluster.runFor(6_000);
  host.resume();
  t.notOk(held.isHeld);
});
