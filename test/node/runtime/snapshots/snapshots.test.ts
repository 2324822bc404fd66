import t from "tap";
import { Client } from "../../../../src/client/client.ts";
import { PeerSender } from "../../../../src/node/runtime/replication/peer-sender.ts";
import { Snapshots } from "../../../../src/node/runtime/snapshots/snapshots.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { FakeSnapshots, manifestAt } from "../../../framework/fixtures/fake-snapshots.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { IDENTITY } from "../../../framework/storage/storage-fixture.ts";

const PUTS = 20;

t.test("a watch at a member that installs a snapshot gets every change once, in order", async (t) => {
  const { cluster, client, ended, node, leader } = virtualCluster(3);
  const { network, trace } = cluster;
  await cluster.runFor(2000);
  const behind = node((leader().id % 3) + 1);
  const others = cluster.members.filter((member) => member !== behind);
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  for (const { name } of others) network.cut("c2", name);
  const watch = new Client({ endpoints: [behind.address] }, cluster.seams(host)).watch({ prefix: "k" });
  await ended(watch.started);
  const seen: number[] = [];
  void (async () => {
    for await (const event of watch) if (event.kind === "put") seen.push(event.revision);
  })();

  for (const { name } of others) network.cut(name, behind.name);
  const written: number[] = [];
  for (let count = 0; count < PUTS; count++)
    written.push((await ended(client.put(`k${count % 7}`, "v"))).revision);
  await cluster.runFor(6000);
  for (const { address } of others) await ended(client.operator.shortenLog(address, 0));
  await cluster.runFor(100);
  for (const { name } of others) network.mend(name, behind.name);
  await cluster.runFor(5000, () => seen.length >= PUTS);
  t.equal(trace.counts.get("situation:install-under-watch"), 1);
  t.same(seen, written);
  watch.close();
});

t.test("the logs can be truncated as soon as a member has caught up from a snapshot", async (t) => {
  const { cluster, client, ended, node, leader } = virtualCluster(3);
  await cluster.runFor(2000);
  const behind = node((leader().id % 3) + 1);
  const others = cluster.members.filter((member) => member !== behind);
  const putAndTruncate = async (): Promise<readonly number[]> => {
    for (let count = 0; count < PUTS; count++) await ended(client.put("k", "v"));
    await cluster.runFor(6000);
    const kept = [];
    for (const member of others) {
      const { address } = member;
      // The cluster adds slots of its own, and only flushed ones can go.
      await cluster.runFor(6000, () => member.status()?.stateDurable === member.status()?.chosen);
      const below = await ended(client.operator.shortenLog(address, 0));
      await cluster.runFor(500);
      kept.push(below - (await ended(client.operator.status(address))).firstKept);
    }
    return kept;
  };
  for (const { name } of others) cluster.network.cut(name, behind.name);
  await putAndTruncate();
  for (const { name } of others) cluster.network.mend(name, behind.name);
  await cluster.runFor(5000);
  t.same(await putAndTruncate(), [0, 0]);
});

t.test("a snapshot with forgotten changes is renewed after a day, also on an idle member", async (t) => {
  const DAY_MS = 24 * 3_600_000;
  const snapshotStorage = new FakeSnapshots();
  snapshotStorage.latest = manifestAt(5);
  const isDue = (compacted: number, timeMs: number): boolean => {
    const state = { machine: { compacted }, bytes: 3000, snapshotBytesMax: 3000, snapshotGrowthBytes: 0 };
    const context = fakeContext({
      snapshotStorage,
      state,
      time: { timeMs },
      storage: { logBytes: () => 0 },
      consensus: { membership: IDENTITY.genesis, view: {} },
      options: {},
    });
    const snapshots = new Snapshots(
      context,
      new PeerSender(context, { toTell: () => undefined, isSetAside: false }),
      { add: () => undefined },
    );
    return snapshots.isStale && snapshots.isWorthRenewing(undefined);
  };
  t.same([isDue(1, DAY_MS), isDue(0, 9 * DAY_MS), isDue(1, DAY_MS + 1)], [false, false, true]);
});
