import t from "tap";
import { present } from "../../../src/base/assert.ts";
import { GROUP_ZERO } from "../../../src/base/ids.ts";
import { awaitMoves } from "../../../src/lab/shards/recovery.ts";
import { virtualCluster } from "../virtual-cluster.ts";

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
      const copy = leader.disk.copy();
      await ended(client.put("p/second", "2"));
      await cluster.runFor(300);
      for (const member of cluster.members) member.kill();
      if (groups > 0) copy.logs.set(GROUP_ZERO, leader.disk.log(GROUP_ZERO));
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
