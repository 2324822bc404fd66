import assert from "node:assert/strict";
import { CHART, ChartCluster } from "./chart-cluster.ts";
import { eventually, type Site } from "./site.ts";

/** The chart's members spread out, and can return to their local volumes whatever happens to the nodes. */
export async function checkChartScheduling(site: Site): Promise<void> {
  const cluster = await ChartCluster.start(site);
  // By free resources alone, the scheduler would put every member on this node.
  await cluster.addNode("large", { cpu: "64", memory: "256Gi" });
  for (const name of ["small1", "small2"]) await cluster.addNode(name);
  await eventually(
    "the volumes are available",
    async () => !(await cluster.run("kubectl get pv")).includes("Pending"),
  );
  await cluster.run(`helm install kvd ${CHART} --set=backup.enabled=false`);
  await expectSpread(cluster, "an installation without zones", 3);
  for (const [nodes, zone] of [
    ["large", "a"],
    ["small1 small2", "b"],
  ]) {
    await cluster.run(`kubectl label node ${nodes} topology.kubernetes.io/zone=${zone}
      helm uninstall kvd; kubectl delete pods --all --force; kubectl delete pvc --all; helm install kvd ${CHART} --set=backup.enabled=false`);
    await expectSpread(cluster, `an installation with ${nodes} in zone ${zone}`, 3);
  }
  await changeNodes(cluster);
}

/** `kubectl delete` can wait forever if the StatefulSet recreates an object at once, so these do not wait. */
async function changeNodes(cluster: ChartCluster): Promise<void> {
  const [, node] = await placesOf(cluster);
  await cluster.run(`kubectl cordon ${node}; kubectl delete pod kvd-1 --force --wait=false`);
  await eventually("kvd-1 waits for its node", async () =>
    (await cluster.run("kubectl get pods -o yaml")).includes("Unschedulable"),
  );
  await cluster.run(`kubectl uncordon ${node}`);
  await expectSpread(cluster, "a drain", 3);
  await cluster.run(`kubectl delete node ${node}; kubectl delete pvc/data-kvd-1 pod/kvd-1 --wait=false`);
  await eventually("kvd-1 leaves the lost node", async () => (await placesOf(cluster))[1] !== node);
  await expectSpread(cluster, "the loss of a node", 2);
  for (const name of ["replacement", "additional"]) {
    await cluster.addNode(name);
    await expectSpread(cluster, `the ${name} node`, 2);
  }
  await cluster.run("kubectl delete pvc/data-kvd-1 pod/kvd-1 --force --wait=false");
  await expectSpread(cluster, "a member's move to a free node", 3);
}

function placesOf(cluster: ChartCluster): Promise<readonly string[]> {
  return eventually("every member is scheduled", async () => {
    const nodes = (await cluster.pods()).flatMap(({ spec }) => spec.nodeName ?? []);
    return nodes.length === 3 && nodes;
  });
}

/** Also restarts each pod, as a rollout does. */
async function expectSpread(cluster: ChartCluster, event: string, nodes: number): Promise<void> {
  const places = await placesOf(cluster);
  assert.equal(new Set(places).size, nodes, `after ${event}, the members are on ${places}`);
  for (const pod of await cluster.pods()) {
    await cluster.release(pod);
    assert.deepEqual(await placesOf(cluster), places);
  }
  cluster.site.say(`after ${event}, every pod returns to its volume: ${places}`);
}
