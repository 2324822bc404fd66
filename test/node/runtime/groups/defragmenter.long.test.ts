import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { defragmentationOf } from "../../../../src/core/wire/disk-metrics.ts";
import { NodeClient } from "../../../../src/lab/node-client.ts";
import { LAB_WINDOW } from "../../../../src/lab/oracles/compaction.ts";
import { CALM } from "../../../../src/lab/world/simulated-network.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { bytesOf, KEYS, SIZED, VALUE_BYTES, WRITTEN_BYTES } from "./defragmenter-sizes.ts";

t.setTimeout(900_000);

/** A cluster with some megabytes of values. `deleteMost` leaves two of them, and no history. */
async function filled(members: number, afterMs: number) {
  const waste = { bytesMin: 200_000, afterMs };
  const world = virtualCluster(members, 1, CALM, { ...SIZED, waste });
  const { client, cluster, ended } = world;
  // The clocks of the members differ, so the first write may come too late.
  await ended(client.put("first", "")).catch(() => undefined);
  for (let at = 0; at < KEYS; at++) await ended(client.put(`k${at}`, new Uint8Array(VALUE_BYTES).fill(at)));
  await cluster.runFor(6000);
  const deleteMost = async (): Promise<void> => {
    for (let at = 2; at < KEYS; at++) await ended(client.delete(`k${at}`));
    await ended(client.operator.compact((await ended(client.put("last", ""))).revision));
  };
  return { ...world, deleteMost };
}

for (const members of [1, 3])
  t.test(`${members} nodes return the space of deleted keys by themselves, one at a time`, async (t) => {
    const { cluster, client, ended, deleteMost } = await filled(members, 2000);
    for (const member of cluster.members) t.ok(bytesOf(member, "state") > WRITTEN_BYTES);
    await deleteMost();
    let mostAtOnce = 0;
    for (const { storage } of cluster.members) storage.pace = [10, 20];
    await cluster.runFor(60_000, () => {
      const copying = cluster.members.filter(({ groups }) => groups[0]?.snapshots.isWriting);
      mostAtOnce = Math.max(mostAtOnce, copying.length);
      return cluster.members.every((member) => bytesOf(member) < WRITTEN_BYTES / 2);
    });
    t.equal(mostAtOnce, 1);
    for (const member of cluster.members)
      t.ok(bytesOf(member) < WRITTEN_BYTES / 2, `${bytesOf(member)} bytes`);
    t.same((await ended(client.get("k1"))).record?.value, new Uint8Array(VALUE_BYTES).fill(1));
  });

t.test("a full disk says what a defragmentation needs, and the next one succeeds with it", async (t) => {
  const { cluster, client, ended, node, deleteMost } = await filled(3, Number.POSITIVE_INFINITY);
  await deleteMost();
  await cluster.runFor(10_000);
  const member = node(1);
  const defragment = async () =>
    defragmentationOf((await ended(client.operator.shrink(member.address))).status);
  member.storage.fill(10_000);
  const { neededBytes } = await defragment();
  t.ok(neededBytes > 2 * VALUE_BYTES);
  t.ok(bytesOf(member, "state") > WRITTEN_BYTES);
  member.storage.fill(neededBytes);
  t.match(await defragment(), { neededBytes: 0, isDamaged: false });
  t.ok(bytesOf(member) < WRITTEN_BYTES / 4, `${bytesOf(member)} bytes`);
});

t.test("a request defragments the log of a lone node, however slow its disk is", async (t) => {
  const { client, ended, node, deleteMost } = await filled(1, Number.POSITIVE_INFINITY);
  await deleteMost();
  t.ok(bytesOf(node(1), "log") > WRITTEN_BYTES);
  node(1).storage.pace = [300, 400];
  await ended(client.operator.shrink(node(1).address));
  t.ok(bytesOf(node(1), "log") < WRITTEN_BYTES / 10, `${bytesOf(node(1), "log")} bytes`);
});

t.test("a member deletes a large snapshot after its use, and a lone node keeps it", async (t) => {
  for (const members of [1, 3]) {
    const { cluster, client, ended, node } = await filled(members, Number.POSITIVE_INFINITY);
    const home = present(node(1).groups[0], "home is open");
    home.snapshots.renew();
    await cluster.runFor(5000);
    t.ok(bytesOf(node(1), "snapshot") > WRITTEN_BYTES);
    await ended(client.put("awake", ""));
    await cluster.runFor(50_000);
    t.equal(bytesOf(node(1), "snapshot") > 0, members === 1);
  }
});

t.test("a round ends although the history is compacted to the middle of a slot", async (t) => {
  const { cluster, client, ended, node } = await filled(1, Number.POSITIVE_INFINITY);
  const slotsBefore = present(node(1).groups[0], "home is open").state.applied;
  const puts = await ended(Promise.all(Array.from({ length: 50 }, (_, at) => client.put(`small${at}`, "v"))));
  t.ok(present(node(1).groups[0], "home is open").state.applied < slotsBefore + 10, "puts share slots");
  await ended(client.operator.compact(Math.max(...puts.map(({ revision }) => revision)) - 1));
  let hasEnded = false;
  void client.operator.shrink(node(1).address).then(() => {
    hasEnded = true;
  });
  // The history's age would soon compact the rest.
  await cluster.runFor(LAB_WINDOW.ageMs / 2, () => hasEnded);
  t.ok(hasEnded);
});

t.test("a lone voter defragments although its learner has no room for the snapshot", async (t) => {
  const plan = { ...SIZED, learners: 1, waste: { bytesMin: 200_000, afterMs: Number.POSITIVE_INFINITY } };
  const { cluster, client, ended, node } = virtualCluster(2, 1, CALM, plan);
  await cluster.runFor(3000);
  node(2).keepDown();
  for (let at = 0; at < KEYS; at++) await ended(client.put(`k${at}`, new Uint8Array(VALUE_BYTES)));
  await ended(client.operator.shrink(node(1).address));
  node(2).storage.fill(WRITTEN_BYTES / 2);
  node(2).release();
  await cluster.runFor(5000);
  t.match((await ended(client.status(node(2).address))).alarms.join(), /no room for the snapshot/);
  for (let at = 2; at < KEYS; at++) await ended(client.delete(`k${at}`));
  await ended(client.operator.compact((await ended(client.put("last", ""))).revision));
  void client.operator.shrink(node(1).address);
  await cluster.runFor(70_000);
  t.ok(bytesOf(node(1)) < WRITTEN_BYTES / 2, `${bytesOf(node(1))} bytes`);
  node(2).storage.fill(2 ** 40);
  await cluster.runFor(10_000);
  t.equal(
    node(2).groups[0]?.state.totals.keyCount,
    3,
    "with room, the learner does not wait for the end of its pause",
  );
});

t.test("a round waits for a compaction that the node has learned, and not applied yet", async (t) => {
  const { cluster, client, ended, leader, deleteMost } = await filled(3, Number.POSITIVE_INFINITY);
  const follower = present(
    cluster.members.find((member) => member !== leader()),
    "a node follows",
  );
  const { state } = present(follower.groups[0], "home is open");
  Object.defineProperty(state, "hasCapacity", { value: false, configurable: true });
  await deleteMost();
  const defragmenting = client.operator.shrink(follower.address);
  await cluster.runFor(3000);
  t.equal(state.machine.keyCount, KEYS + 1, "it has applied no delete");
  Reflect.deleteProperty(state, "hasCapacity");
  await ended(defragmenting);
  t.ok(bytesOf(follower, "state") < WRITTEN_BYTES / 4, `${bytesOf(follower, "state")} bytes`);
});

t.test("only a bounded number of callers wait for a defragmentation", async (t) => {
  const { cluster, ended, node, deleteMost } = await filled(1, Number.POSITIVE_INFINITY);
  await deleteMost();
  node(1).storage.pace = [200, 300];
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  const client = new NodeClient(node(1).address, cluster.seams(host));
  const asked = { kind: "shorten-log", keep: 0, shrink: true, defragment: true } as const;
  const defragment = (timeoutMs: number) =>
    client.ask({ timeoutMs, request: (id) => ({ ...asked, id, timeoutMs }) });
  const waiting = Promise.all(Array.from({ length: 256 }, () => defragment(60_000)));
  await t.rejects(ended(defragment(300)), /too many clients are waiting/);
  await ended(waiting);
  await t.resolves(ended(defragment(60_000)));
});
