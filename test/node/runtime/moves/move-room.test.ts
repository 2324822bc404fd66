import t from "tap";
import { misplacedCount } from "../../../../src/core/kv/shards/map.ts";
import { placementPlan } from "../../../../src/core/kv/shards/placement.ts";
import { cancelMoves } from "../../../../src/tools/shards/repairs.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const MIB = 2 ** 20;
const RESERVE = 4 * MIB;

/** Has 3 MB under `a/`. */
async function filled(members: number) {
  const world = virtualCluster(members, 1, undefined, { reserveBytes: RESERVE });
  const { cluster, client, ended, leader } = world;
  for (let key = 0; key < 30; key++) await ended(client.put(`a/${key}`, new Uint8Array(100_000)));
  return {
    ...world,
    map: async () => (await ended(client.shards.view())).map,
    alarms: () => leader().status()?.alarms.join("\n"),
    async fill(leftBytes: number, some = cluster.members): Promise<void> {
      await cluster.runFor(6000);
      for (const { storage } of some) storage.fill(leftBytes);
      await cluster.runFor(2000);
    },
  };
}

t.test("a move begins only once it fits on every member, and a small one need not wait", async (t) => {
  const { cluster, client, ended, leader, map, alarms, fill } = await filled(3);
  const follower = cluster.members.filter((member) => member !== leader()).slice(0, 1);
  await ended(client.put("b/small", ""));
  await fill(RESERVE + 4 * MIB, follower);
  await ended(client.shards.spread("b/", 1));
  await ended(client.shards.settled());
  await ended(client.shards.spread("a/", 1));
  await cluster.runFor(5000);
  t.equal((await map()).move, undefined);
  t.match(alarms(), `and ${follower[0]?.name} has less`);
  await fill(RESERVE + 12 * MIB, follower);
  await ended(client.shards.settled());
  await cluster.runFor(2000);
  t.notMatch(alarms(), /shard move/);
});

t.test("a move whose space is taken stops copying, and is then undone", async (t) => {
  const { cluster, client, ended, leader, map, alarms } = await filled(3);
  await ended(
    client.putAll(
      Array.from({ length: 20 }, (_, key) => [`a/large${key}`, new Uint8Array(200_000)] as const),
    ),
  );
  await cluster.runFor(6000);
  const [follower] = cluster.members.filter((member) => member !== leader());
  for (const { storage } of cluster.members) storage.pace = [100, 150];
  await ended(client.shards.spread("a/", 1));
  await cluster.runFor(20_000, () => leader().groups[0]?.state.machine.ownedShards.map.move !== undefined);
  follower?.storage.fill(1.2 * RESERVE);
  await cluster.runFor(10_000);
  t.match(alarms(), `no disk space left on ${follower?.name}`);
  await cluster.runFor(30_000);
  t.match(await map(), { prefixes: [] });
  t.equal((await ended(client.count({ prefix: "a/" }))).count, 50);
});

t.test("automatic placement waits for space, and does not repeat a canceled move", async (t) => {
  const { cluster, client, ended, leader, map, alarms, fill } = await filled(4);
  const [one, two, three] = cluster.members.map(({ id }) => id);
  const members = [one, two, three].flatMap((id) => id ?? []);
  const nodes = cluster.members.map(({ id }) => id);
  await ended(
    client.shards.change(() => [1, 2].map(() => ({ kind: "add-group", members, isPinned: false }))),
  );
  await ended(client.shards.spread("a/", 2));
  await ended(client.shards.settled());
  await fill(RESERVE + 2 * MIB, cluster.members.slice(0, 3));
  await cluster.runFor(10_000);
  t.equal((await map()).nextGroup, 3);
  t.match(alarms(), /a shard move needs/);
  await ended(client.put("a/1", ""));

  // The plan that the cluster would make, had it the space.
  await ended(client.shards.change((view) => placementPlan(view.map, { members: nodes, available: nodes })));
  await ended(
    client.shards.change((view) => {
      const repair = cancelMoves({
        ...view,
        available: nodes,
        learners: { count: 0, available: [] },
        groups: [],
      });
      return "changes" in repair ? repair.changes : [];
    }),
  );
  await fill(2 ** 40);
  for (const member of [leader(), ...cluster.members]) member.kill();
  for (const member of cluster.members) member.start();
  await cluster.runFor(20_000);
  t.equal((await map()).nextGroup, 4, "neither space nor a restart brings it back");
  t.same((await map()).prefixes.map(misplacedCount), [0]);
  await ended(client.shards.spread("a/", 2));
  await cluster.runFor(5000);
  t.equal((await map()).nextGroup, 5, "the operator's next plan does");
});
