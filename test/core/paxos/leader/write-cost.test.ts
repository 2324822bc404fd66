import t from "tap";
import { addedDistanceMs } from "../../../../src/core/paxos/leader/write-cost.ts";

t.test("a transfer adds no round trip for the former leader's clients if votes are shared", async (t) => {
  const added = (pathMs: number, ownMs: number, formerMs: number) =>
    [true, false].map((sharesVotes) => addedDistanceMs({ pathMs, ownMs, formerMs }, sharesVotes));
  t.same(added(40, 40, 40), [0, 40], "three regions");
  t.same(added(80, 80, 1), [79, 159], "to a distant member");
  t.same(added(80, 1, 80), [0, 80], "from a distant member");
});
