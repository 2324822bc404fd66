import t from "tap";
import { ballot, nodeId } from "../../../../src/core/base/ids.ts";
import { awaitMoves } from "../../../../src/lab/shards/recovery.ts";
import type { Member } from "../../../../src/lab/world/member.ts";
import { CALM } from "../../../../src/lab/world/simulated-network.ts";
import { BorrowedClock } from "../../../../src/node/runtime/groups/borrowed-clock.ts";
import { ClusterClock } from "../../../../src/node/runtime/replica/cluster-clock.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test(
  "a new leader stamps once it has confirmed the root group, and follows the clock of its last batch",
  async (t) => {
    const [old, next] = [ballot(1, nodeId(1)), ballot(2, nodeId(2))];
    const clock = { nowMs: () => 5000, wallMs: () => 5000 };
    const machine = { timeMs: 5000, stampBallot: old };
    const reads = { ageMs: 1 };
    const root = new ClusterClock(clock, { machine } as never);
    const time = new BorrowedClock({ time: root, reads, bound: { lagMs: 0 }, followed: { atMs: 0 } }, clock);
    root.hear(5000, old);
    time.lead(old);
    t.notOk(time.canStamp, "the last read is older than its leadership");
    reads.ageMs = 0;
    t.ok(time.canStamp);
    reads.ageMs = 3000;
    t.ok(time.canStamp, "one read is enough");
    root.hear(4000, next);
    t.notOk(time.canStamp, "the new clock has stamped nothing");
    machine.stampBallot = next;
    t.ok(time.canStamp);
    machine.stampBallot = ballot(3, nodeId(3));
    t.notOk(time.canStamp, "a later clock has");
  },
);

t.test("a sharded key keeps its TTL when a frozen leader of the root group returns", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(4);
  const { members, network, scheduler } = cluster;
  const connect = (isLinked: (one: Member, other: Member) => boolean): void => {
    network.heal();
    for (const one of members)
      for (const other of members) if (!isLinked(one, other)) network.cut(one.name, other.name);
  };
  await ended(client.shards.spread("p/", 1));
  await awaitMoves(cluster);
  // The client learns the map now. Later, a misrouted write would stamp the root group.
  await ended(client.put("p/first", ""));
  await ended(client.put("root", ""));
  await cluster.runFor(200);
  const frozen = leader();
  frozen.host.pause();
  connect(() => false);
  await cluster.runFor(15_000);
  connect((...pair) => !pair.includes(frozen));
  const sentMs = scheduler.nowMs;
  await ended(client.put("p/session", "", { ttlMs: 100_000, timeoutMs: 20_000 }));
  connect(() => false);
  await cluster.runFor(3_000);
  frozen.host.resume();
  connect((...pair) => pair.includes(frozen));
  await cluster.runFor(3_000);
  t.equal(leader(), frozen);
  network.heal();
  await ended(client.put("p/other", "", { timeoutMs: 20_000 }));
  const { timeLeftMs = 0 } = await ended(client.get("p/session"));
  t.ok(scheduler.nowMs - sentMs + timeLeftMs >= 99_000, `${timeLeftMs} ms are left`);
});

t.test("a sharded key does not expire early if the root group's heartbeats are delayed", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  const { members, network, scheduler } = cluster;
  await ended(client.shards.spread("p/", 3));
  await awaitMoves(cluster);
  const keys = Array.from({ length: 12 }, (_, tag) => `p/${tag}`);
  await ended(Promise.all(keys.map((key) => client.put(key, ""))));
  await cluster.runFor(30_000);
  for (const other of members) network.slowDown(leader().name, other.name, 100);
  for (let round = 0; round < 10; round++) await ended(client.put("busy", ""));
  const sentMs = scheduler.nowMs;
  await ended(Promise.all(keys.map((key) => client.put(key, "", { ttlMs: 3_000 }))));
  network.heal();
  const watch = client.watch({ prefix: "p/" });
  await ended(watch[Symbol.asyncIterator]().next());
  watch.close();
  const livedMs = scheduler.nowMs - sentMs;
  t.ok(livedMs >= 2_990 && livedMs < 3_500, `the first key lived for ${livedMs} ms`);
});

t.test("shard groups write although the root group's leader is far away", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3, 1, CALM, {
    electionTimeoutsMs: [5e3, 5e3, 5e3],
  });
  const { members, network } = cluster;
  await ended(client.shards.spread("p/", 3));
  await awaitMoves(cluster);
  await cluster.runFor(30_000);
  for (const one of members) for (const other of members) network.slowDown(one.name, other.name, 300);
  const successor = members.find((member) => member !== leader())!;
  await ended(client.operator.handOver(successor.name, { timeoutMs: 30_000 }));
  await cluster.runFor(5_000);
  const leaders = () => members.map(({ groups }) => groups.filter(({ isLeading }) => isLeading).length);
  const keys = Array.from({ length: 12 }, (_, tag) => `p/${tag}`);
  await t.resolves(ended(Promise.all(keys.map((key) => client.put(key, "", { timeoutMs: 10_000 })))));
  t.ok(Math.min(...leaders()) > 0, "every node still leads a group");
});
