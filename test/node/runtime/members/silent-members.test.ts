import t from "tap";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test("the others report a frozen member, but not a short pause or a clean stop", async (t) => {
  const { cluster, node } = virtualCluster(3);
  const reportsDuring = async (seconds: number): Promise<string[]> => {
    const reports = new Set<string>();
    for (let second = 0; second < seconds; second++) {
      await cluster.runFor(1000);
      for (const id of [1, 2])
        for (const { member, kind } of node(id).status()?.clusterAlarms ?? [])
          reports.add(`n${id}: ${member} ${kind}`);
    }
    return [...reports].sort();
  };
  await cluster.runFor(5000);
  node(3).host.pause();
  t.same(await reportsDuring(8), []);
  node(3).host.resume();
  t.same(await reportsDuring(20), []);
  node(3).host.pause();
  t.same(await reportsDuring(45), ["n1: n3 unresponsive", "n2: n3 unresponsive"]);
  t.same(node(1).status()?.alarms, [], "the reporter stays healthy");
  node(3).host.resume();
  await cluster.runFor(5000);
  t.same(await reportsDuring(1), []);
  node(3).stop();
  t.same(await reportsDuring(45), []);
});
