import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { LAB_WINDOW } from "../../../../src/lab/oracles/compaction.ts";
import { awaitMoves } from "../../../../src/lab/shards/recovery.ts";
import { CALM } from "../../../../src/lab/world/simulated-network.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { bytesOf, KEYS, SIZED, VALUE_BYTES, WRITTEN_BYTES } from "./defragmenter-sizes.ts";

t.setTimeout(900_000);

t.test("a shard group that gets no more requests forgets its history, and returns the space", async (t) => {
  const sizes = { ...SIZED.sizes, trimRowsMin: 1 };
  const plan = { ...SIZED, sizes, waste: { bytesMin: 200_000, afterMs: 2000 } };
  const { cluster, client, ended, leader } = virtualCluster(3, 1, CALM, plan);
  await cluster.runFor(3000);
  await ended(client.shards.spread("s/", 1));
  await awaitMoves(cluster);
  const putAll = (bytes: number) =>
    Promise.all(Array.from({ length: 20 * KEYS }, (_, at) => client.put(`s/${at}`, new Uint8Array(bytes))));
  await ended(putAll(VALUE_BYTES / 20));
  await ended(putAll(0));
  const reported = async () => (await ended(client.status(leader().address))).groups?.[1];
  await cluster.runFor(7000);
  t.ok(present(await reported(), "the group is there").stateBytes > WRITTEN_BYTES);
  t.ok((await ended(client.status(leader().address))).stateBytes > WRITTEN_BYTES, "the node counts it too");
  await cluster.runFor(LAB_WINDOW.ageMs + 120_000);
  for (const member of cluster.members) t.ok(bytesOf(member) < WRITTEN_BYTES / 2, `${bytesOf(member)} bytes`);
  const group = present(await reported(), "the group is there");
  t.ok(group.resting);
  t.equal(group.stateBytes, leader().groups[1]?.state.bytes);
});

t.test("a round keeps a shard group awake until its long log is truncated", async (t) => {
  const plan = { ...SIZED, waste: { bytesMin: 200_000, afterMs: Number.POSITIVE_INFINITY } };
  const { cluster, client, ended, node } = virtualCluster(1, 1, CALM, plan);
  await cluster.runFor(3000);
  await ended(client.shards.spread("s/", 1));
  await awaitMoves(cluster);
  const { consensus, state } = present(node(1).groups[1], "the group is open");
  await ended(
    (async () => {
      while (state.applied < 12_000) await client.put("s/1", "v");
    })(),
  );
  t.equal(consensus.view.firstKept, 1);
  const { durable } = state;
  await ended(client.operator.shrink(node(1).address));
  t.ok(consensus.view.firstKept >= durable - SIZED.tailSlots, `${consensus.view.firstKept}`);
});
