import t from "tap";
import { linearizableGet, NodeClient } from "../../../../src/lab/node-client.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const ROUND_TRIP_MS = 40;

t.test("each read of a steady stream takes one virtual round trip, at each of three voters", async (t) => {
  const { cluster, client, ended } = virtualCluster(3);
  const { members, network, scheduler } = cluster;
  await ended(client.put("a", "b"));
  for (const from of members)
    for (const to of members) network.slowDown(from.name, to.name, ROUND_TRIP_MS / 2);
  const host = cluster.newHost("near");
  host.start(() => undefined);
  for (const { address, name } of members) {
    const near = new NodeClient(address, cluster.seams(host));
    const trips = [];
    for (let count = 0; count < 80; count++) {
      const beganMs = scheduler.nowMs;
      const reading = near.ask({ request: linearizableGet(Uint8Array.of(97)), timeoutMs: 1000 });
      trips.push(reading.then(() => (scheduler.nowMs - beganMs) / ROUND_TRIP_MS));
      await cluster.runFor(10);
    }
    const longest = Math.max(...(await ended(Promise.all(trips))).slice(40));
    t.ok(longest >= 1 && longest < 1.1, `${longest} round trips at ${name}`);
  }
});
