import t from "tap";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test("a follower keeps space for an entry until it has applied it", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  await ended(client.put("a", "b"));
  const followers = cluster.members.filter((member) => member !== leader());
  const pendingBytes = () => followers[0]!.groups[0]!.pendingBytes;
  for (const { storage } of followers) storage.stall("log");
  const putting = client.put("large", new Uint8Array(100_000));
  await cluster.runFor(500);
  t.ok(pendingBytes() > 100_000);
  for (const { storage } of followers) storage.heal([0.1, 1]);
  await ended(putting);
  await cluster.runFor(500);
  t.equal(pendingBytes(), 0);
});
