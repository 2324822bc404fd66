// What requests and waiting cost three encrypted nodes: sends of datagrams, timers that fire, and passes of the event loop.
import t from "tap";
import type { Client } from "../../src/client/client.ts";
import { HEARTBEAT_MS, HEARTBEAT_MS_MAX } from "../../src/core/base/limits.ts";
import { Host } from "../../src/lab/world/host.ts";
import { SimulatedNetwork } from "../../src/lab/world/simulated-network.ts";
import { IterationSchedule } from "../../src/node/runtime/loop/loop.ts";
import { KeyedCluster } from "../framework/simulation/keyed-cluster.ts";

const VALUE = new Uint8Array(4096).fill(7);
const PERIOD_MS = 20;
const WRITES = 100;
const HEARTBEATS = PERIOD_MS / HEARTBEAT_MS;
const SLOW_HEARTBEATS = PERIOD_MS / HEARTBEAT_MS_MAX;

const counts = { sends: 0, timers: 0, passes: 0 };

// Only the nodes count. Joined packets are one send, and arrive together, as on Linux. tap's `capture` would keep every call.
const { open } = SimulatedNetwork.prototype;
SimulatedNetwork.prototype.open = function (options) {
  const network = open.call(this, options);
  const each = options.host.name === "client" ? 0 : 1;
  const send: typeof network.send = (to, datagram) => {
    counts.sends += each;
    network.send(to, datagram);
  };
  return { ...network, send, sendJoined: send };
};
const { after, every } = Host.prototype;
for (const [method, set] of Object.entries({ after, every }))
  Reflect.set(Host.prototype, method, function (this: Host, ms: number, action: () => void) {
    return set.call(this, ms, () => {
      if (this.name !== "client") counts.timers++;
      action();
    });
  });
const { schedule } = IterationSchedule.prototype;
IterationSchedule.prototype.schedule = function () {
  if (!this.isScheduled) counts.passes++;
  schedule.call(this);
};
t.teardown(() => {
  Object.assign(SimulatedNetwork.prototype, { open });
  Object.assign(Host.prototype, { after, every });
  Object.assign(IterationSchedule.prototype, { schedule });
});

async function openCluster(role: "leader" | "follower") {
  const cluster = new KeyedCluster();
  await cluster.ended(cluster.admin.put("first", VALUE));
  // Members that have just met measure their paths.
  await cluster.runFor(2000);
  const index = cluster.nodes.findIndex((node) => node.status().role === role);
  const { client } = cluster.gateway(index);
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
  return { cluster, client, index, costOf };
}

// A write at a follower adds the request, the leader's vote to both followers, and acknowledgments.
for (const [role, sendsMax] of [
  ["follower", 12.5],
  ["leader", 7.5],
] as const)
  t.test(
    `at 50 a second, a write at a ${role} takes few sends, and about one timer at each node`,
    async (t) => {
      const { client, costOf } = await openCluster(role);
      const { sends, timers } = await costOf(WRITES, (period) => client.put(`pods/${period}`, VALUE));
      t.ok(sends >= 6 && sends <= sendsMax, `${sends} sends`);
      t.ok(timers <= 4, `${timers} timers`);
    },
  );

t.test("before the answer, only requests and Accepts wait for a pass of an event loop", async (t) => {
  const { cluster, client } = await openCluster("follower");
  const passesOf = async (call: () => Promise<unknown>): Promise<number> => {
    await cluster.runFor(200);
    counts.passes = 0;
    return cluster.ended(call().then(() => counts.passes));
  };
  t.equal(
    await passesOf(() => client.put("key", "value")),
    4,
    "at the follower, the leader, and both acceptors",
  );
  t.equal(await passesOf(() => client.get("key")), 1);
});

const WAITS: Record<string, (client: Client) => unknown> = {
  "for nothing": () => undefined,
  "with an open watch": (client) => client.watch({ prefix: "pods/" })[Symbol.asyncIterator]().next(),
  "with a pending read": (client) => client.get("key", { minRevision: 1_000, timeoutMs: 60_000 }),
  "with a lease": (client) => client.grantLease({ ttlMs: 60_000 }),
};

for (const [name, begin] of Object.entries(WAITS))
  t.test(`a node that waits ${name} wakes only for slow heartbeats`, async (t) => {
    const { cluster, client, costOf } = await openCluster("follower");
    void Promise.allSettled([begin(client)]);
    await cluster.runFor(600);
    const { sends, timers } = await costOf(WRITES, () => undefined);
    const ofRead = name === "with a pending read" ? HEARTBEATS : 0;
    t.ok(sends > 0 && sends <= 4 * SLOW_HEARTBEATS, `${sends} sends`);
    t.ok(timers <= 4 * SLOW_HEARTBEATS + ofRead, `${timers} timers`);
  });

t.test("a quiet leader repeats the round of a read at the quick pace, in case it was lost", async (t) => {
  const { cluster, client, costOf } = await openCluster("leader");
  await cluster.runFor(600);
  await cluster.ended(client.get("first"));
  t.ok((await costOf(4, () => undefined)).sends > 0);
});

for (const role of ["leader", "follower"] as const)
  t.test(`a ${role} that is alone with a write wakes for its deadlines, and does not poll`, async (t) => {
    const { cluster, client, index, costOf } = await openCluster(role);
    for (const other of [0, 1, 2]) if (other !== index) cluster.kill(other);
    void Promise.allSettled([client.put("key", VALUE, { timeoutMs: 60_000 })]);
    const { timers } = await costOf(WRITES, () => undefined);
    t.ok(timers >= 0.8 * HEARTBEATS && timers <= 2 * HEARTBEATS, `${timers} timers`);
  });

t.test("followers apply each of several writes without waiting for a tick", async (t) => {
  const { cluster, client } = await openCluster("leader");
  const { timers } = cluster.seams();
  const lags = async (): Promise<number[]> => {
    const found = [];
    for (let write = 0; write < 20; write++) {
      await client.put("key", VALUE);
      await new Promise<void>((resolve) => timers.after(1, resolve));
      const applied = cluster.nodes.map((node) => node.status().applied);
      found.push(Math.max(...applied) - Math.min(...applied));
    }
    return found;
  };
  t.same(await cluster.ended(lags()), Array(20).fill(0));
});
