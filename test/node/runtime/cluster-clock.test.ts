import t from "tap";
import { Client } from "../../../src/client/client.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

t.test("a write succeeds although its client first met a node that had long been away", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  await ended(client.put("a", "1"));
  await cluster.runFor(6_000);
  const away = cluster.members.find((member) => member !== leader())!;
  away.kill();
  await cluster.runFor(60_000);
  await ended(client.put("a", "2"));
  const others = cluster.members.filter((member) => member !== away);
  for (const member of others) member.kill();
  away.start();
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  const newcomer = new Client({ endpoints: [away.address] }, cluster.seams(host));
  const put = newcomer.put("a", "3", { timeoutMs: 10_000 });
  await cluster.runFor(2_000);
  others[0]!.start();
  t.match(await ended(put), { version: 3 });
});
