import t from "tap";
import { RESERVE_BYTES } from "../../../../src/node/runtime/space/room.ts";
import { failureOf } from "../../../framework/simulation/slow-cluster.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const MIB = 2 ** 20;

t.test("a request needs space for the values that it rewrites, however small it is", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(1);
  await ended(client.put("large", new Uint8Array(MIB)));
  await ended(client.put("small", ""));
  await cluster.runFor(6000);
  leader().storage.fill(RESERVE_BYTES + 10 * MIB);
  await cluster.runFor(2000);
  // Only one of the nested branches runs, but the leader cannot know which.
  const rewriting = (key: string) => {
    const txn = { if: [{ key, exists: false }], do: [{ modify: key, op: "append", argument: "x" } as const] };
    return ended(failureOf(client.txn({ do: Array.from({ length: 100 }, () => ({ txn })) })));
  };
  t.match(await rewriting("large"), { code: "no_space", outcome: "not_applied" });
  t.equal(await rewriting("small"), undefined);
  const keeping = {
    txn: { if: [{ key: "large", exists: false }], do: [{ put: "large", keepValue: true }] },
  } as const;
  t.match(await ended(failureOf(client.txn({ do: Array(100).fill(keeping) }))), { code: "no_space" });
  t.match(await rewriting("k".repeat(5000)), { code: "too_large" });
});

t.test("queued appends count with the size that their value will have", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  await ended(client.put("log", new Uint8Array(20_000)));
  const appends = Array.from({ length: 8 }, () =>
    client.modify("log", { op: "append", argument: "x".repeat(1000) }),
  );
  for (const { storage } of cluster.members) storage.stall("log");
  await cluster.runFor(200);
  const pendingBytes = leader().groups[0]?.pendingBytes ?? 0;
  const rewrittenBytes = appends.reduce((sum, _, index) => sum + 20_000 + 1000 * index, 0);
  t.ok(pendingBytes > rewrittenBytes / 2, `${pendingBytes} bytes are pending`);
  for (const { storage } of cluster.members) storage.heal([0.1, 1]);
  await ended(Promise.all(appends));
  t.equal(leader().groups[0]?.pendingBytes, 0);
});
