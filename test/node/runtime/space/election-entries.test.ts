import t from "tap";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { awaitMoves } from "../../../../src/lab/shards/recovery.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

for (const seed of [1, 2, 4])
  t.test(`reads go on through elections although every disk is exhausted (seed ${seed})`, async (t) => {
    const { cluster, client, ended, leader } = virtualCluster(3, seed);
    await ended(client.put("a", "b"));
    const { leaseId } = await ended(client.grantLease({ ttlMs: 3_600_000 }));
    for (const { storage } of cluster.members) storage.fill(10e6);
    await cluster.runFor(3000);
    // Only the leader stores this renewal, so a later election may have to recover it.
    await t.rejects(ended(client.keepLeaseAlive(leaseId, { timeoutMs: 500 })));
    for (const downMs of [0, 5000, 0, 5000]) {
      const former = leader();
      former.kill();
      await cluster.runFor(downMs);
      if (downMs === 0) former.start();
      t.equal(keyText((await ended(client.get("a", { timeoutMs: 10_000 }))).record!.value), "b");
      former.start();
      await cluster.runFor(3000);
      t.same(
        cluster.members.map(({ groups }) => groups[0]?.isLeftBehind),
        [false, false, false],
        "every member can serve",
      );
    }
    await t.rejects(ended(client.put("a", "c")), { message: /too few members have disk space/ });
  });

t.test("sharded keys stay readable too, and their leader stays", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  await ended(client.shards.spread("shard/", 1));
  await awaitMoves(cluster);
  await ended(client.put("shard/a", "b"));
  for (const { storage } of cluster.members) storage.fill(10e6);
  await cluster.runFor(3000);
  const { view } = leader().groups[1]!.consensus;
  for (let count = 0; count < 3; count++) {
    await cluster.runFor(10_000);
    t.equal(keyText((await ended(client.get("shard/a"))).record!.value), "b");
  }
  t.equal(leader().groups[1]?.consensus.view.ballot, view.ballot);
});
