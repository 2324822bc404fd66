import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { awaitMoves } from "../../../../src/lab/shards/recovery.ts";
import { degradedMembers } from "../../../../src/tools/monitor/degraded-members.ts";
import { moveText } from "../../../../src/tools/monitor/last-move.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

// All times are virtual.

async function started() {
  const world = virtualCluster(3);
  const { cluster, client, ended, leader, node } = world;
  await ended(client.put("key", "0"));
  const set: typeof client.operator.setLeaderPolicy = (policy) =>
    ended(client.operator.setLeaderPolicy(policy));
  /** Writes for this long, and returns the members that have led home meanwhile. */
  async function write(seconds: number): Promise<string[]> {
    const leaders = new Set<string>();
    const endMs = cluster.scheduler.nowMs + 1_000 * seconds;
    for (let tag = 0; cluster.scheduler.nowMs < endMs; tag++) {
      await ended(client.put(`p/{${tag % 16}}`, "v", { timeoutMs: 30_000 }));
      await cluster.runFor(150);
      for (const { name, isServing } of cluster.members) if (isServing) leaders.add(name);
    }
    return [...leaders];
  }
  const poll = () =>
    ended(
      Promise.all(
        cluster.members.map(async ({ name, address }) => ({
          name,
          address,
          endpoint: "",
          status: await client.operator.status(address),
        })),
      ),
    );
  const lastMove = async () =>
    moveText(present((await ended(client.operator.status(leader().address))).leading?.lastMove, "a move"));
  return { ...world, set, write, poll, lastMove, first: leader(), other: node((leader().id % 3) + 1) };
}

t.test("a preferred member becomes leader of an idle cluster, even after its restart", async (t) => {
  const { cluster, client, ended, set, leader, first, other, lastMove } = await started();
  await t.rejects(set({ preferred: ["n9"] }), /no member is named 'n9'/);
  await set({ preferred: [other.name] });
  await cluster.runFor(15_000);
  t.match(await lastMove(), `because ${other.name} is a preferred leader`);
  other.kill();
  await cluster.runFor(5_000);
  other.start();
  await cluster.runFor(15_000);
  t.equal(leader().name, other.name, "after its restart");
  await ended(client.operator.handOver(first.name));
  await cluster.runFor(40_000);
  t.equal(leader().name, first.name, "the operator's target stays");
  await set({ preferred: [other.name] });
  await cluster.runFor(15_000);
  t.equal(leader().name, other.name, "until the setting is set again");
});

t.test("a distant member is not degraded, and leads if it is preferred", async (t) => {
  const { cluster, set, write, other, poll } = await started();
  for (const { name } of cluster.members) {
    cluster.network.slowDown(name, other.name, 40);
    cluster.network.slowDown(other.name, name, 40);
  }
  await set({ preferred: [other.name] });
  await write(40);
  t.same(await write(30), [other.name]);
  t.same(degradedMembers(await poll()), []);
});

t.test("a preferred member does not lead while it has intermittent packet loss", async (t) => {
  const { cluster, set, write, first, poll, lastMove } = await started();
  await set({ preferred: [first.name] });
  cluster.network.makeLossy(first.host, 0.3);
  await write(30);
  t.match(await lastMove(), /because a write took [\d.]+ ms \(packet loss\), and would take/);
  t.match(degradedMembers(await poll()), [{ name: first.name, cause: "loss" }]);
  for (const chance of [0, 0.3, 0, 0.3, 0, 0.3]) {
    cluster.network.makeLossy(first.host, chance);
    t.notOk((await write(15)).includes(first.name));
  }
  cluster.network.heal();
  await write(60);
  t.same(await write(1), [first.name], "it leads again once it stays sound");
  t.same(degradedMembers(await poll()), []);
});

t.test("a slow leader stays while automatic transfers for speed are off", async (t) => {
  const { cluster, set, write, first, leader } = await started();
  await set({ movesForSpeed: false });
  for (const { name } of cluster.members) cluster.network.slowDown(first.name, name, 80);
  t.same(await write(30), [first.name]);
  await set({ movesForSpeed: true });
  await write(15);
  t.not(leader().name, first.name);
});

t.test("groups follow the preference, and the balance gives none back to a slow member", async (t) => {
  const { cluster, client, ended, set, write, node } = await started();
  const led = (id: number): number =>
    node(id)
      .groups.slice(1)
      .filter(({ isLeading }) => isLeading).length;
  await ended(client.shards.spread("p/", 3));
  await awaitMoves(cluster);
  await set({ preferred: ["n2"] });
  await cluster.runFor(30_000);
  t.same([1, 2, 3].map(led), [0, 3, 0]);
  await set({ preferred: [] });
  await cluster.runFor(30_000);
  t.same([1, 2, 3].map(led), [1, 1, 1]);
  for (const { name } of cluster.members) cluster.network.slowDown("n3", name, 80);
  await write(30);
  const counts = new Set<number>();
  for (let step = 0; step < 60; step++) {
    await (step < 20 ? write(2) : cluster.runFor(2_000));
    counts.add(led(3));
  }
  t.same([...counts], [0], "neither with writes nor without");
});

t.test("a leader that the operator chose before any latency was measured stays", async (t) => {
  const { cluster, client, ended, write, other, leader } = await started();
  for (const { name } of cluster.members) {
    cluster.network.slowDown(name, other.name, 40);
    cluster.network.slowDown(other.name, name, 40);
  }
  const { survey } = present(other.groups[0], "the root group").context;
  const { reports } = survey;
  survey.reports = () => new Map();
  await ended(client.operator.handOver(other.name));
  await cluster.runFor(1_000);
  survey.reports = reports;
  t.equal(leader().name, other.name);
  t.same(await write(60), [other.name]);
});
