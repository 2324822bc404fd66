import t from "tap";
import { judgeHealth } from "../../../../src/core/health/verdict.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

for (const isOneWay of [true, false])
  t.test(`all members agree about a link that fails ${isOneWay ? "one way" : "both ways"}`, async (t) => {
    const { cluster, client, ended } = virtualCluster(3);
    await ended(client.put("key", "value"));
    await cluster.runFor(2_000);
    const followers = cluster.members.filter(({ isServing }) => !isServing).map(({ name }) => name);
    const [one = "", other = ""] = followers;
    cluster.network.cut(one, other);
    if (!isOneWay) cluster.network.cut(other, one);
    await cluster.runFor(30_000);
    for (const { name, address } of cluster.members) {
      const { health } = await ended(client.operator.checkHealth(address));
      const verdict = health && judgeHealth(health);
      t.same([verdict?.okToStop, verdict?.brokenLinks], [followers, [followers]], name);
    }
  });
