import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test("history below the floor stays while there is space, and then goes from its old end", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(1);
  await cluster.runFor(2000);
  const { state, context } = present(leader().groups[0], "the leader runs");
  // The lab's history is so short that it would age out meanwhile.
  context.compaction.lastBefore = () => 0;
  const compactedAfter = async (ms: number) => {
    await cluster.runFor(ms);
    return state.machine.compacted;
  };
  for (let count = 0; count < 12; count++) await ended(client.put("key", `${count}`));
  await ended(client.raiseFloor(9));
  t.equal(await compactedAfter(10_000), 0);
  await ended(client.operator.holdHistory({ backup: 1, needsFrom: 8 }));
  context.space.callsFor = (action) => action === "compact";
  // An idle node notices it only at its next tick, so a request wakes it.
  await ended(client.get("key"));
  t.equal(await compactedAfter(900), 4);
  t.equal(await compactedAfter(20_000), 7, "a backup needs the rest");
  await ended(client.operator.holdHistory({ backup: 1, needsFrom: 13 }));
  t.equal(await compactedAfter(5000), 8, "a watch can still start at the floor");
  await ended(client.operator.holdHistory({ backup: 2, needsFrom: 9 }));
  context.space.callsFor = (action) => action === "compact" || action === "compact-all";
  t.equal(await compactedAfter(5000), 9, "a full disk overrides a backup");
});
