// What a write of 4 KiB costs three encrypted nodes, in sends of datagrams and in timers that fire.
import t, { type Test } from "tap";
import { HEARTBEAT_MS } from "../../src/core/base/limits.ts";
import { Host } from "../../src/lab/world/host.ts";
import { SimulatedNetwork } from "../../src/lab/world/simulated-network.ts";
import { KeyedCluster } from "../node/runtime/access/keyed-cluster.ts";

const VALUE = new Uint8Array(4096).fill(7);
const PERIOD_MS = 20;
const WRITES = 100;

/** Counts for the nodes only. Joined packets are one send, and arrive together, as on Linux. */
function counted(t: Test) {
  const counts = { sends: 0, timers: 0 };
  const { open } = SimulatedNetwork.prototype;
  t.capture(SimulatedNetwork.prototype, "open", function (this: SimulatedNetwork, options) {
    const network = open.call(this, options);
    const each = options.host.name === "client" ? 0 : 1;
    const send: typeof network.send = (to, datagram) => {
      counts.sends += each;
      network.send(to, datagram);
    };
    return { ...network, send, sendJoined: send };
  });
  for (const method of ["after", "every"] as const) {
    const set = Host.prototype[method];
    t.capture(Host.prototype, method, function (this: Host, ms: number, action: () => void) {
      return set.call(this, ms, () => {
        if (this.name !== "client") counts.timers++;
        action();
      });
    });
  }
  return counts;
}

async function openCluster(t: Test, role: "leader" | "follower") {
  const counts = counted(t);
  const cluster = new KeyedCluster();
  await cluster.ended(cluster.admin.put("first", VALUE));
  const { client } = cluster.front(cluster.nodes.findIndex((node) => node.status().role === role));
  await cluster.ended(client.put("second", VALUE));
  await cluster.runFor(200);
  /** The cost of one period, on average. */
  async function costOf(periods: number, act: (period: number) => unknown) {
    Object.assign(counts, { sends: 0, timers: 0 });
    const acts = [];
    for (let period = 0; period < periods; period++) {
      acts.push(act(period));
      await cluster.runFor(PERIOD_MS);
    }
    const cost = { sends: counts.sends / periods, timers: counts.timers / periods };
    await cluster.ended(Promise.all(acts));
    return cost;
  }
  return { cluster, client, costOf };
}

for (const [role, sendsMax] of [
  ["follower", 9],
  ["leader", 7],
] as const)
  t.test(
    `at 50 a second, a write at a ${role} takes ${sendsMax} sends, and a timer at each node`,
    async (t) => {
      const { client, costOf } = await openCluster(t, role);
      const { sends, timers } = await costOf(WRITES, (period) => client.put(`pods/${period}`, VALUE));
      t.ok(sends >= 6 && sends <= sendsMax, `${sends} sends`);
      t.ok(timers <= 3.5, `${timers} timers`);
    },
  );

t.test("between writes, a node wakes only for heartbeats", async (t) => {
  const { costOf } = await openCluster(t, "follower");
  const heartbeats = PERIOD_MS / HEARTBEAT_MS;
  const { sends, timers } = await costOf(WRITES, () => undefined);
  t.ok(sends > 0 && sends <= 4 * heartbeats, `${sends} sends`);
  t.ok(timers <= 3.5 * heartbeats, `${timers} timers`);
});

t.test("followers apply a write without waiting for a tick", async (t) => {
  const { cluster, client } = await openCluster(t, "leader");
  const { timers } = cluster.seams();
  for (let write = 0; write < 5; write++) {
    const applied = await cluster.ended(
      client.put("key", VALUE).then(
        () =>
          new Promise<number[]>((resolve) => {
            timers.after(2, () => resolve(cluster.nodes.map((node) => node.status().applied)));
          }),
      ),
    );
    t.equal(new Set(applied).size, 1, `applied: ${applied}`);
    await cluster.runFor(PERIOD_MS);
  }
});
