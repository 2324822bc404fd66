import t from "tap";
import {
  ELECTION_TIMEOUT_MS,
  HEARTBEAT_MS,
  HEARTBEAT_MS_MAX,
  LEASE_MS_MAX,
} from "../../../../src/core/base/limits.ts";
import type { Member } from "../../../../src/lab/world/member.ts";
import { CALM } from "../../../../src/lab/world/simulated-network.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

// Whole nodes and a client. All times are virtual.

/** How long a cluster has been without requests. */
const IDLE_MS = { busy: 0, idle: 500, quiescent: 3500 };

async function serving(seed: number, { members = 3, timeoutsMs = [] as number[] } = {}) {
  const world = virtualCluster(members, seed, CALM, { electionTimeoutsMs: timeoutsMs });
  const { cluster, client, ended, leader } = world;
  const write = () => ended(client.put("key", "value", { timeoutMs: 20_000 }));
  await write();
  await cluster.runFor(500);
  return {
    ...world,
    write,
    followers: () => cluster.members.filter((member) => member !== leader()),
    ballot: () => leader().status()?.ballot,
    /** How long the next write takes after the fault has hit the leader. */
    async outageMs(idleMs: number, fault: (leader: Member) => void): Promise<number> {
      await write();
      // Each seed hits another moment between two heartbeats.
      await cluster.runFor(idleMs * (1 + seed / 37));
      fault(leader());
      const { scheduler } = cluster;
      const fromMs = scheduler.nowMs;
      return ended(client.put("key", "later").then(() => scheduler.nowMs - fromMs));
    },
  };
}

for (const [state, idleMs] of Object.entries(IDLE_MS)) {
  t.test(`a killed leader is replaced at once in a cluster that is ${state}`, async (t) => {
    for (const [seed, members] of [3, 5].entries()) {
      const { outageMs } = await serving(seed, { members });
      const ms = await outageMs(idleMs, (leader) => leader.kill());
      t.ok(ms <= 150, `${ms} ms`);
    }
  });

  t.test(`a silent leader is replaced after about a second in a cluster that is ${state}`, async (t) => {
    const faults = [(leader: Member) => leader.host.pause(), (leader: Member) => leader.cutPower()];
    for (const [seed, fault] of faults.entries()) {
      const { outageMs } = await serving(seed);
      const ms = await outageMs(idleMs, fault);
      // The silence counts from the last heartbeat before the fault.
      const earlierMs = idleMs === 0 ? 2 * HEARTBEAT_MS : HEARTBEAT_MS_MAX;
      t.ok(ms > ELECTION_TIMEOUT_MS - earlierMs && ms < 1500, `${ms} ms`);
    }
  });

  t.test(`no pause of 0.7 s causes an election in a cluster that is ${state}`, async (t) => {
    const { cluster, write, leader, followers, ballot } = await serving(1);
    const before = ballot();
    const victims = [[leader()], followers().slice(1), followers()];
    for (const [round, paused] of [...victims, ...victims].entries()) {
      await write();
      await cluster.runFor(idleMs * (1 + round / 60));
      for (const { host } of paused) host.pause();
      cluster.scheduler.after(700, () => paused.map(({ host }) => host.resume()));
      if (round < victims.length) await write();
      await cluster.runFor(1200);
    }
    t.equal(ballot(), before);
  });
}

t.test("a follower's probe detects a killed leader without any client request", async (t) => {
  const { cluster, leader } = await serving(1);
  leader().kill();
  await cluster.runFor(HEARTBEAT_MS_MAX + 100);
  t.doesNotThrow(leader);
});

t.test("a longer election timeout tolerates a longer pause, but detects a crash as quickly", async (t) => {
  const { cluster, leader, ballot, outageMs, write } = await serving(1, { timeoutsMs: [5000, 5000, 5000] });
  const before = ballot();
  for (const { host } of [leader(), ...cluster.members]) {
    await write();
    host.pause();
    await cluster.runFor(4500);
    host.resume();
    await cluster.runFor(2000);
  }
  t.equal(ballot(), before);
  t.ok((await outageMs(0, (killed) => killed.kill())) <= 150);
});

t.test("one member's false crash detection or short timeout does not depose the leader", async (t) => {
  const { cluster, leader, followers, ballot, write } = await serving(1, { timeoutsMs: [300, 1000, 1000] });
  const hasty = cluster.members[0] as Member;
  if (leader() === hasty) hasty.groups[0]?.placement.handOver();
  await cluster.runFor(500);
  const before = ballot();
  const { host, name } = leader();
  host.pause();
  await cluster.runFor(700);
  host.resume();
  await write();
  for (const follower of followers()) {
    cluster.network.reject(follower.name, name);
    cluster.network.cut(name, follower.name);
    await cluster.runFor(600);
    cluster.network.heal();
    await cluster.runFor(500);
  }
  t.ok(cluster.trace.counts.get("situation:refused-by-firewall"));
  t.equal(ballot(), before);
});

t.test("a leader that a firewall rejects has no successor while it relies on its lease", async (t) => {
  const { cluster, client, ended, leader, followers } = await serving(1);
  await ended(client.operator.setLeaderLease(LEASE_MS_MAX));
  await cluster.runFor(500);
  const [old, others] = [leader(), followers()];
  for (const { name } of others) {
    cluster.network.reject(name, old.name);
    cluster.network.cut(old.name, name);
  }
  await cluster.runFor(600, () => others.some(({ isServing }) => isServing));
  t.ok(
    others.some(({ isServing }) => isServing),
    "the refusals have caused an election",
  );
  const { view, clock } = (old.groups[0] as Member["groups"][number]).consensus;
  t.ok(view.leaseUntilMs > 0 && view.leaseUntilMs <= clock.nowMs(), "I27: only after the lease");
});
