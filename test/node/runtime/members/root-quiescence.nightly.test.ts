import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { CALM } from "../../../../src/lab/world/simulated-network.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

// All times are virtual.

async function quiescentCluster(members = 3, seed = 1, weather = CALM) {
  const world = virtualCluster(members, seed, weather);
  const { cluster, client, ended } = world;
  await cluster.runFor(3000);
  await ended(client.put("key", "0"));
  await cluster.runFor(6000);
  /** The heartbeats that each follower gets in a second. */
  async function heartbeatRate() {
    const count = () => cluster.trace.counts.get("message:heartbeat") ?? 0;
    const before = count();
    await cluster.runFor(10_000);
    return Math.round((count() - before) / 10 / (members - 1));
  }
  return { ...world, heartbeatRate };
}

t.test("an idle cluster sends one heartbeat a second, and keeps its leader", async (t) => {
  for (const members of [3, 5]) {
    const { cluster, client, ended, leader, heartbeatRate } = await quiescentCluster(members);
    const ballot = leader().status()?.ballot;
    t.equal(await heartbeatRate(), 1);
    await cluster.runFor(120_000);
    t.equal(leader().groups[0]?.answering.length, members - 1);
    await ended(client.put("key", "1", { timeoutMs: 30 }));
    t.equal(leader().status()?.ballot, ballot);
  }
});

t.test("lost heartbeats and answers start no election", async (t) => {
  const { cluster, leader } = await quiescentCluster(3, 2, {
    ...CALM,
    lossChance: 0.1,
    duplicateChance: 0.1,
  });
  const ballot = leader().status()?.ballot;
  await cluster.runFor(300_000);
  t.ok((cluster.trace.counts.get("rests") ?? 0) > 100);
  t.equal(leader().status()?.ballot, ballot);
});

t.test("a leader that dies while quiescent is replaced without any request", async (t) => {
  const { cluster, leader } = await quiescentCluster();
  leader().kill();
  await cluster.runFor(1700);
  t.doesNotThrow(leader);
});

t.test("a request at one follower wakes the other too", async (t) => {
  const { cluster, client, ended, leader } = await quiescentCluster();
  const rests = cluster.trace.counts.get("rests");
  await cluster.runFor(2000, () => cluster.trace.counts.get("rests") !== rests);
  leader().kill();
  const put = client.put("key", "1");
  await cluster.runFor(800);
  t.doesNotThrow(leader);
  await ended(put);
});

t.test("a leader that is cut off while quiescent stops serving", async (t) => {
  const { cluster, leader } = await quiescentCluster();
  const old = leader();
  for (const { name } of cluster.members) cluster.network.cut(name, old.name);
  await cluster.runFor(1400);
  t.notOk(old.isServing);
});

t.test(
  "a member that has died while quiescent does not count for the majority after a removal",
  async (t) => {
    const { cluster, client, ended, leader, node } = await quiescentCluster();
    const dead = node((leader().id % 3) + 1);
    const step = { kind: "remove", name: node((dead.id % 3) + 1).name } as const;
    dead.kill();
    await t.rejects(
      ended(client.operator.changeMembers({ epoch: cluster.membership.epoch, step })),
      /no majority/,
    );
  },
);

t.test("a key expires on time", async (t) => {
  for (const members of [1, 3]) {
    const { cluster, client, ended, leader } = await quiescentCluster(members);
    await ended(client.put("key", "1", { ttlMs: 9500 }));
    const { state, time } = present(leader().groups[0], "home runs");
    const dueMs = state.machine.timeMs + 9500;
    await cluster.runFor(20_000, () => state.machine.keyCount === 0);
    t.ok(time.timeMs >= dueMs && time.timeMs < dueMs + 200, `${time.timeMs - dueMs} ms late`);
  }
});

t.test("a leader's lease keeps the cluster awake, and holds after quiescence", async (t) => {
  const { client, ended, leader, heartbeatRate } = await quiescentCluster();
  await ended(client.operator.setLeaderLease(300));
  t.equal(await heartbeatRate(), 10, "three in each lease");
  t.ok(leader().status()?.leased);
});

t.test("a missing member keeps the cluster awake until it is back", async (t) => {
  const { cluster, leader, node, heartbeatRate } = await quiescentCluster();
  const follower = node((leader().id % 3) + 1);
  follower.kill();
  t.ok((await heartbeatRate()) >= 7);
  follower.start();
  await cluster.runFor(6000);
  t.equal(await heartbeatRate(), 1);
});

t.test("no write is lost when nodes die or are cut off as quiescence begins or ends", async (t) => {
  for (let seed = 1; seed <= 6; seed++) {
    const random = new SeededRandom(seed);
    const members = seed % 2 === 0 ? 3 : 5;
    const { cluster, client, ended, node, leader } = await quiescentCluster(members, seed, {
      ...CALM,
      lossChance: 0.03,
    });
    for (let version = 1; version <= 8; version++) {
      const victim = random.isLucky(0.7) ? leader() : node(1 + random.below(members));
      if (random.isLucky(0.5)) victim.kill();
      else for (const { name } of cluster.members) cluster.network.cut(victim.name, name);
      await cluster.runFor(random.below(2000));
      t.equal((await ended(client.get("key"))).record?.version, version, `seed ${seed}`);
      await ended(client.put("key", "next"));
      cluster.network.heal();
      if (!victim.isUp) victim.start();
      await cluster.runFor(3000 + random.below(3000));
    }
  }
});
