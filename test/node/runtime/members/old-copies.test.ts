import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { awaitMoves } from "../../../../src/lab/shards/recovery.ts";
import type { Member } from "../../../../src/lab/world/member.ts";
import { settledPromises } from "../../../../src/system/io/settled-promises.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

for (const [name, groups] of [
  ["home", 0],
  ["a group of shards", 1],
] as const) {
  t.test(
    `a leader of ${name} that has lost its last vote is refused, even after all have restarted`,
    async (t) => {
      const { cluster, client, ended } = virtualCluster(3);
      await ended(client.shards.spread("p/", groups));
      await awaitMoves(cluster);
      await cluster.runFor(5_000);
      await ended(client.put("p/first", "1"));
      await cluster.runFor(100);
      const leader = present(
        cluster.members.find((member) => member.groups[groups]?.isLeading),
        "a node leads",
      );
      const copy = leader.storage.copy();
      await ended(client.put("p/second", "2"));
      await cluster.runFor(300);
      for (const member of cluster.members) member.kill();
      leader.storage.replace(copy);
      for (const member of cluster.members) member.start();
      await cluster.runFor(3_000);
      t.same(
        cluster.members.filter(({ isLost }) => isLost).map(({ name }) => name),
        [leader.name],
      );
      t.ok((await ended(client.get("p/second"))).record);
      client.close();
    },
  );
}

for (const [name, isPaused, heldWrites] of [
  ["as a leader with an old ballot", true, 1],
  ["from a restart with the longer log", false, 12],
] as const) {
  t.test(`the holder of a lost write returns ${name}: a member is set aside, not quarantined`, async (t) => {
    const { cluster, client, ended, node } = virtualCluster(3);
    // The lab's checks would end the run as soon as the logs differ.
    const { scheduler } = cluster;
    cluster.ledger.onChosen = () => undefined;
    cluster.oracleOf(ROOT_GROUP).protocol.onStep = () => undefined;
    cluster.oracleOf(ROOT_GROUP).protocol.onDeath = () => undefined;
    cluster.runFor = async (ms, isDone = () => false) => {
      for (let leftMs = ms; leftMs > 0 && !isDone(); leftMs -= 50)
        await scheduler.run(scheduler.nowMs + 50, settledPromises, () => false);
    };
    const elect = async (member: Member) => {
      await cluster.runFor(3_000);
      const leading = cluster.members.find(
        ({ isUp, host, isServing }) => isUp && host.state !== "paused" && isServing,
      );
      leading?.groups[0]?.placement.handOver(member.id);
      await cluster.runFor(500);
    };
    const [copied, holder, lagging] = [node(1), node(2), node(3)];
    await ended(client.put("first", "1"));
    await elect(holder);
    lagging.kill();
    const copy = copied.storage.copy();
    for (let at = 0; at < heldWrites; at++) await ended(client.put("precious", `${at}`));
    await cluster.runFor(200);
    if (isPaused) holder.host.pause();
    else holder.kill();
    copied.kill();
    copied.storage.replace(copy);
    for (const member of [copied, lagging]) member.start();
    await elect(isPaused ? copied : lagging);
    for (const key of ["a", "b", "c"]) await ended(client.put(key, "other"));
    await cluster.runFor(200);
    if (isPaused) holder.host.resume();
    else holder.start();
    // The lab ends a run at the first error that a node logs, or when one is quarantined.
    await t.rejects(cluster.runFor(6_000), /n[23]: set_aside$/);
    client.close();
  });
}
