import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { CLUSTER_LATEST } from "../../../src/core/base/cluster-version.ts";
import { FULL_LOAD } from "../../../src/core/paxos/leader/leadership.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

/** A follower whose commits take `commitMs`. */
async function follower(members: number, commitMs: number) {
  const { cluster, client, ended, node, leader } = virtualCluster(members);
  await cluster.runFor(2000);
  const member = node((leader().id % members) + 1);
  member.storage.pace = [commitMs, commitMs];
  const puts = async (total: number) => {
    for (let count = 0; count < total; count++) await client.put("key", "value");
  };
  const home = present(member.groups[0], "the follower runs");
  return { cluster, home, put: (total = 100) => ended(puts(total)) };
}

t.test("a follower answers an Accept before it applies the slots that came with it", async (t) => {
  // Only under full load does the news of a chosen slot come with an Accept.
  const { cluster, home, put } = await follower(2, 1);
  const commitsMs = new Set<number>();
  const appliesMs: number[] = [];
  const [onDurable, apply] = [home.onDurable.bind(home), home.state.apply.bind(home.state)];
  home.onDurable = (...args) => {
    commitsMs.add(cluster.scheduler.nowMs);
    onDurable(...args);
  };
  home.state.apply = (...args) => {
    appliesMs.push(cluster.scheduler.nowMs);
    return apply(...args);
  };
  await put(FULL_LOAD.slots + 100);
  const afterCommit = appliesMs.slice(-100).filter((ms) => commitsMs.has(ms)).length;
  t.ok(afterCommit >= 80, `${afterCommit} of the last 100; ticks apply the others`);
});

t.test("a follower goes on applying while its disk hangs", async (t) => {
  const { cluster, home, put } = await follower(3, 5000);
  const before = home.state.applied;
  await put();
  await cluster.runFor(100);
  t.ok(home.state.applied >= before + 100);
});

t.test("a change of the members is not logged or counted as an election", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(4);
  await cluster.runFor(3000);
  await ended(client.put("key", "value"));
  const counts = () => ["became_leader", "serving"].map((event) => cluster.trace.counts.get(event));
  const before = counts();
  const step = { kind: "remove", name: `n${(leader().id % 4) + 1}` } as const;
  await ended(client.operator.changeMembers({ epoch: cluster.membership.epoch, step }));
  await ended(client.put("key", "value"));
  t.same(counts(), before);
});

t.test("a cluster of upgraded members shuts earlier versions out without waiting for a write", async (t) => {
  const { cluster, leader } = virtualCluster(3);
  await cluster.runFor(3000);
  t.equal(leader().groups[0]?.state.machine.clusterVersion, CLUSTER_LATEST);
});
