import t from "tap";
import { Client } from "../../../../src/client/client.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { type GroupId, nodeId, ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { keyText, textBytes } from "../../../../src/core/kv/key-text.ts";
import { firstUnusedAt } from "../../../../src/core/kv/operations/advance-revision.ts";
import { ALL_HOME, groupOf } from "../../../../src/core/kv/shards/map.ts";
import type { MovePart } from "../../../../src/core/kv/shards/owned-shards.ts";
import { lossPlan } from "../../../../src/core/kv/shards/plans.ts";
import { awaitMoves, awaitOrder } from "../../../../src/lab/shards/recovery.ts";
import { changeMembers } from "../../../../src/tools/members/change.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const ONE = 1 as GroupId;
const KEYS = Array.from({ length: 8 }, (_, tag) => `p/{${tag}}`);
const ALL = KEYS.map((key) => `${key}=v`);

/** Five nodes with keys in home, and an empty group 1 on n3, n4 and n5. */
async function fiveNodes() {
  const { cluster, client, ended, node } = virtualCluster(5);
  const change: typeof client.shards.change = (plan) => ended(client.shards.change(plan));
  await cluster.runFor(2000);
  await ended(Promise.all(KEYS.map((key) => client.put(key, "v"))));
  await change(() => [{ kind: "add-group", members: [3, 4, 5].map(nodeId), isPinned: true }]);
  await ended(client.operator.handOver("n1"));
  const assign = (id: GroupId) =>
    client.shards.change(() => [
      { kind: "assign", prefix: textBytes("p/"), targets: ALL_HOME.map(() => id) },
    ]);
  const killMajority = (): void => {
    for (const id of [4, 5]) node(id).kill();
  };
  return {
    ...{ cluster, client, ended, node, change, assign, killMajority },
    /** Moves all shards to `to`, and kills n4 and n5 as soon as `group` has logged this part. */
    async failAt(to: GroupId, group: GroupId, kind: MovePart["kind"]): Promise<void> {
      const { ownedShards } = cluster.ledger.replicaOf(group).machine;
      const before = ownedShards.part;
      let isHit = false;
      const look = (): void => {
        isHit = ownedShards.part !== before && ownedShards.part?.kind === kind;
        if (isHit) killMajority();
        else cluster.scheduler.after(0.05, look);
      };
      look();
      await ended(assign(to));
      await cluster.runFor(5000, () => isHit);
      await cluster.runFor(2000);
    },
    lose: (survivor?: number) =>
      change(({ map }) =>
        lossPlan(
          map,
          present(groupOf(map, ONE), "group 1 exists"),
          survivor === undefined ? undefined : nodeId(survivor),
          [1, 2, 3].map(nodeId),
        ),
      ),
    async entries(): Promise<readonly string[]> {
      const got = await ended(Promise.all(KEYS.map((key) => client.get(key))));
      return got.flatMap(({ record }, at) => (record ? [`${KEYS[at]}=${keyText(record.value)}`] : []));
    },
  };
}

t.test(
  "a move to a group without a majority is canceled, and the group deletes its copy when it returns",
  async (t) => {
    const { cluster, ended, node, change, assign, failAt, entries } = await fiveNodes();
    await failAt(ONE, ROOT_GROUP, "offered");
    await change(() => [{ kind: "cancel-moves" }]);
    await awaitMoves(cluster);
    t.same(cluster.ledger.map.prefixes, []);
    t.same(await entries(), ALL);
    for (const id of [4, 5]) node(id).start();
    await cluster.runFor(5000);
    t.match(cluster.ledger.replicaOf(ONE).machine, {
      keyCount: 0,
      ownedShards: { part: { kind: "forgotten" } },
    });
    await change(() => [{ kind: "add-group", members: [3, 4, 5].map(nodeId), isPinned: true }]);
    await ended(assign(2 as GroupId));
    await awaitMoves(cluster);
    t.same(await entries(), ALL);
  },
);

for (const [group, kind] of [
  [ONE, "copying"],
  [ROOT_GROUP, "released"],
  [ONE, "adopted"],
] as const) {
  t.test(`no key is lost with a target group that fails at '${kind}'`, async (t) => {
    const { cluster, client, ended, failAt, lose, entries } = await fiveNodes();
    await failAt(ONE, group, kind);
    await lose(3);
    await awaitMoves(cluster);
    t.same(await entries(), ALL);
    for (const name of ["n4", "n5"])
      await ended(
        client.operator.changeMembers({ epoch: cluster.membership.epoch, step: { kind: "remove", name } }),
      );
    await ended(client.shards.spread("p/", 0));
    await awaitMoves(cluster);
    t.same(await entries(), ALL);
  });
}

for (const [group, kind] of [
  [ROOT_GROUP, "copying"],
  [ONE, "offered"],
  [ONE, "released"],
  [ROOT_GROUP, "adopted"],
] as const) {
  t.test(`a source group that fails at '${kind}' is recovered from its survivor`, async (t) => {
    const { cluster, ended, assign, failAt, lose, entries } = await fiveNodes();
    await ended(assign(ONE));
    await awaitMoves(cluster);
    await failAt(ROOT_GROUP, group, kind);
    await lose(3);
    await awaitMoves(cluster);
    t.same(await entries(), ALL);
  });
}

t.test("a group that was given up serves nothing when its members return, and revisions rise", async (t) => {
  const { cluster, client, ended, node, assign, killMajority, lose, entries } = await fiveNodes();
  await ended(assign(ONE));
  await awaitMoves(cluster);
  const { revision } = await ended(client.put("p/{0}", "v"));
  killMajority();
  await t.rejects(ended(client.put("p/{0}", "v")), {
    message: /group 1 has lost its majority, kvadm doctor/,
  });
  await lose();
  for (const id of [4, 5]) node(id).start();
  await t.rejects(ended(client.get("p/{0}", { timeoutMs: 3000 })), { message: /declared lost/ });
  await awaitMoves(cluster);
  t.same(await entries(), []);
  const recovered = (await ended(client.put("p/{0}", "new"))).revision;
  t.ok(recovered > revision);
  const { timeMs, wallMs } = cluster.ledger.replicaOf(ROOT_GROUP).machine;
  // The mark begins to grow in 2024, which is after the simulator's clock.
  const restored = firstUnusedAt(
    Math.max(timeMs, wallMs, Date.UTC(2024, 0)) + 60_000,
    revision,
    CLUSTER_LATEST,
  );
  t.ok(recovered < restored, "a restore of an earlier snapshot begins above it");
  await t.resolves(awaitOrder(cluster), "every node has deleted the group");
});

t.test(
  "the moves out of a lost group do not outrun a restore while the cluster's clock stands",
  async (t) => {
    const { cluster, client, ended, change, killMajority, lose } = await fiveNodes();
    const prefixes = ["p/", "q/", "r/", "s/"];
    const targets = ALL_HOME.map(() => ONE);
    await change(() => prefixes.map((prefix) => ({ kind: "assign", prefix: textBytes(prefix), targets })));
    await awaitMoves(cluster);
    // The simulated clocks are before 2024, where the revision mark does not advance with time.
    const restored = firstUnusedAt(Date.UTC(2024, 0) + 60_000, 0, CLUSTER_LATEST);
    killMajority();
    await lose(3);
    await awaitMoves(cluster);
    for (const prefix of prefixes)
      t.ok((await ended(client.put(`${prefix}{0}`, "w"))).revision < restored, prefix);
  },
);

t.test("a group that is only cut off has stopped serving before another one starts", async (t) => {
  const { cluster, client, ended, assign, lose } = await fiveNodes();
  await ended(assign(ONE));
  await awaitMoves(cluster);
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  const isolated = new Client(
    { endpoints: cluster.members.map(({ address }) => address) },
    cluster.seams(host),
  );
  await ended(isolated.put("p/{0}", "v"));
  for (const one of ["n1", "n2", "n3", "c1"]) {
    for (const other of ["n4", "n5", "c2"]) {
      cluster.network.cut(one, other);
      cluster.network.cut(other, one);
    }
  }
  await cluster.runFor(1000);
  await lose(3);
  const isServed = (asker: Client) =>
    asker.get("p/{0}", { timeoutMs: 1500 }).then(
      () => true,
      () => false,
    );
  const rounds: string[] = [];
  while (rounds.length < 20 && rounds.at(-1) !== "new") {
    const hasNew = await ended(isServed(client));
    const hasOld = await ended(isServed(isolated));
    rounds.push(`${hasNew ? "new" : ""}${hasOld ? "old" : ""}`);
  }
  t.same([...new Set(rounds)].filter(Boolean), ["old", "new"]);
});

t.test("a move that waits for a lost majority raises an alarm, until it goes on", async (t) => {
  const { cluster, client, ended, node, failAt, entries } = await fiveNodes();
  const alarms = async () => (await ended(client.status(node(1).address))).alarms.join();
  await failAt(ONE, ROOT_GROUP, "offered");
  t.notMatch(await alarms(), /a shard move is waiting/);
  await cluster.runFor(45_000);
  t.match(await alarms(), /a shard move is waiting for group 1/);
  for (const id of [4, 5]) node(id).start();
  await awaitMoves(cluster);
  t.notMatch(await alarms(), /a shard move is waiting/);
  t.same(await entries(), ALL);
});

t.test(
  "a joining member that never starts delays the repair of a group, but does not block it",
  async (t) => {
    const { cluster, client, ended, assign, entries } = await fiveNodes();
    await ended(assign(ONE));
    await awaitMoves(cluster);
    const steps = [
      { kind: "add", name: "n6", address: { host: "n6", port: 7400 }, vote: true },
      { kind: "remove", name: "n5" },
    ] as const;
    for (const step of steps) await ended(changeMembers(client.operator, { step, dryRun: false }));
    const serving = () => cluster.ledger.map.groups.filter(({ isRetired }) => !isRetired);
    await cluster.runFor(60_000);
    t.match(serving(), [{ id: ONE, members: [3, 4, 5] }]);
    await cluster.runFor(300_000, () => serving()[0]?.id !== ONE);
    await awaitMoves(cluster);
    t.same(
      serving().map(({ members }) => members.filter((id) => id < 5).length),
      [3],
    );
    t.same(await entries(), ALL);
  },
);
