import t from "tap";
import { nodeId } from "../../../../src/core/base/ids.ts";
import { ROOT_AGE_MS_MAX } from "../../../../src/core/base/limits.ts";
import { awaitMoves, awaitOrder } from "../../../../src/lab/shards/recovery.ts";
import { Groups } from "../../../../src/node/runtime/groups/groups.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

/** A cluster without faults in virtual time, with `p/` spread over some groups. */
async function spreadCluster(members: number, groups: number) {
  const { cluster, client, ended, node } = virtualCluster(members);
  await ended(client.shards.spread("p/", groups));
  await awaitMoves(cluster);
  return { cluster, client, ended, node };
}

t.test("quiescent groups outlive their leader, and it gets its share back", async (t) => {
  const { cluster, client, ended, node } = await spreadCluster(3, 6);
  const ledCounts = (): readonly number[] =>
    cluster.members.map(({ groups }) => groups.slice(1).filter(({ isLeading }) => isLeading).length);
  await awaitOrder(cluster);
  node(1).kill();
  await t.resolves(ended(Promise.all(Array.from({ length: 30 }, (_, tag) => client.put(`p/{${tag}}`, "v")))));
  node(1).start();
  await awaitOrder(cluster);
  t.same(ledCounts(), [2, 2, 2]);
});

t.test("a group stops serving when its nodes cannot learn of revoked principals", async (t) => {
  const { cluster, client, ended, node } = await spreadCluster(4, 1);
  t.same(cluster.ledger.map.groups[0]?.members, [1, 2, 3]);
  await ended(client.put("p/{1}", "v"));
  for (const id of [3, 4]) node(id).kill();
  await t.resolves(ended(client.put("p/{1}", "w")), "the group has a majority, though home has none");
  await cluster.runFor(ROOT_AGE_MS_MAX);
  await t.rejects(ended(client.get("p/{1}", { timeoutMs: 2000 })), /not heard from the root group/);
  await t.rejects(ended(client.put("p/{1}", "x", { timeoutMs: 2000 })), /not heard from the root group/);
});

t.test("a group's leader gives way if its copy of the root group is outdated", async (t) => {
  const { cluster, client, ended, node } = await spreadCluster(3, 1);
  await awaitOrder(cluster);
  t.equal(node(1).groups[1]?.isLeading, true);
  Object.defineProperty(node(1).groups[0]?.time, "isCurrent", { value: false });
  Object.defineProperty(node(1).groups[0]?.queries, "ageMs", { value: undefined });
  await cluster.runFor(2_000);
  await t.resolves(ended(client.put("p/{1}", "v", { timeoutMs: 10_000 })));
  t.equal(node(1).groups[1]?.isLeading, false);
});

for (const changed of ["root group", "shard group"])
  t.test(`a group takes writes with one link down, after the ${changed} got a new leader`, async (t) => {
    const { cluster, client, ended, node } = await spreadCluster(3, 1);
    await awaitOrder(cluster);
    const [root, group] = [client.operator, client.shards.operator(cluster.ledger.map.groups[0]!.id)];
    const [first, second] = [() => root.handOver("n1"), () => group.handOver("n2")];
    await ended(root.handOver("n3").catch(() => undefined));
    await ended(group.handOver("n3").catch(() => undefined));
    await ended(changed === "root group" ? second() : first());
    cluster.network.cut(node(1).name, node(2).name);
    cluster.network.cut(node(2).name, node(1).name);
    await ended(changed === "root group" ? first() : second());
    for (let write = 0; write < 15; write++) {
      await ended(client.put("p/{1}", "v", { timeoutMs: 8_000 }));
      await cluster.runFor(1_000);
    }
    t.equal(node(2).groups[1]?.isLeading, false);
  });

t.test("a read that waits for a revision follows its key to the next owner", async (t) => {
  const { cluster, client, ended } = await spreadCluster(3, 1);
  const { revision } = await ended(client.put("p/{1}", "old"));
  // The release and the adoption each take a revision.
  const read = client.get("p/{1}", { minRevision: revision + 3, timeoutMs: 1500 });
  await ended(client.shards.spread("p/", 0));
  await awaitMoves(cluster);
  const put = await ended(client.put("p/{1}", "new"));
  t.equal((await ended(read)).record?.modRevision, put.revision);
});

t.test("an empty group keeps its majority when nodes leave, because a later spread takes it", async (t) => {
  const { cluster, client, ended } = await spreadCluster(5, 0);
  const remove = (name: string) =>
    ended(client.operator.changeMembers({ epoch: cluster.membership.epoch, step: { kind: "remove", name } }));
  await ended(
    client.shards.change(() => [{ kind: "add-group", members: [3, 4, 5].map(nodeId), isPinned: false }]),
  );
  await remove("n5");
  await t.rejects(remove("n4"), /without n4, no majority of group 1/);
  await ended(client.shards.spread("p/", 1));
  await t.resolves(awaitMoves(cluster));
});

t.test(
  "after a start the groups share each iteration, so that the node answers while it applies its log",
  async (t) => {
    const { cluster, client, ended, node } = await spreadCluster(3, 6);
    // With more rounds the states would be flushed, and leave little to apply.
    for (let round = 0; round < 30; round++)
      await ended(Promise.all(Array.from({ length: 20 }, (_, tag) => client.put(`p/{${tag}}`, "v"))));
    node(1).kill();
    const { endIteration } = Groups.prototype;
    const iterations: number[] = [];
    t.capture(Groups.prototype, "endIteration", function (this: Groups) {
      const applied = () => this.all.slice(1).reduce((sum, { state }) => sum + state.applied, 0);
      const before = applied();
      const hasMore = endIteration.call(this);
      iterations.push(applied() - before);
      return hasMore;
    });
    node(1).start();
    await cluster.runFor(500);
    t.ok(
      iterations.reduce((sum, slots) => sum + slots) > 64 + 6,
      "the log has more than one iteration may apply",
    );
    t.ok(Math.max(...iterations) <= 64 + 6, `an iteration applied ${Math.max(...iterations)} slots`);
  },
);
