import t from "tap";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test("every member shows an alarm for as long as it lasts, and does not take it for its own", async (t) => {
  const { cluster, client, ended, node } = virtualCluster(3);
  const alarms = () => node(3).groups[0]?.context.alarms;
  const seenAtFirst = async () => {
    await cluster.runFor(5000);
    const status = await ended(client.status(node(1).address));
    t.strictSame(status.alarms, []);
    return status.clusterAlarms;
  };
  const restart = (id: number): void => {
    node(id).kill();
    node(id).start();
  };
  const raised = [{ kind: "crl_unusable", member: "n3", group: 0, severity: "warning", text: "bad list" }];
  t.equal(await seenAtFirst(), undefined);
  alarms()?.raise("crl_unusable", "bad list");
  t.strictSame(await seenAtFirst(), raised);
  alarms()?.clear("crl_unusable");
  t.equal(await seenAtFirst(), undefined);
  alarms()?.raise("crl_unusable", "bad list");
  await cluster.runFor(3000);
  restart(1);
  t.strictSame(await seenAtFirst(), raised, "a member that restarts is told again");
  restart(3);
  t.equal(await seenAtFirst(), undefined, "the alarm has ended with its process");
});
