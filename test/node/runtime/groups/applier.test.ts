import t from "tap";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import { Applier } from "../../../../src/node/runtime/groups/applier.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";

/** How many of 100 chosen slots are applied in each iteration, if every slot takes `slotMs`. A tick follows every few iterations. */
function slotsPerIteration(slotMs: number, groups = 1, iterationsPerTick = 1): number[] {
  let applied = 0;
  const ignore = () => undefined;
  const context = fakeContext({
    clock: { nowMs: () => applied * slotMs },
    consensus: { view: { chosen: slot(101) } },
    state: {
      get applied() {
        return slot(1 + applied);
      },
      next: () => (applied < 100 ? { kind: "batch", bytes: EMPTY_BYTES } : undefined),
      apply() {
        applied++;
        return [];
      },
      get isBehind() {
        return applied < 100;
      },
      machine: { notes: [], principals: { changes: 0 }, ownedShards: { group: ROOT_GROUP } },
    },
    time: { onApplied: ignore },
    proposals: { settle: ignore, find: ignore },
    compaction: { note: ignore },
    replies: { head: {} },
  });
  const listener = { onApplied: ignore } as never;
  const applier = new Applier(context, listener, listener, { wake: () => undefined });
  const iterations = [];
  while (applied < 100) {
    const before = applied;
    t.equal(applier.run(groups), applied < 100 && !applier.isPaused, "a pause needs no further iteration");
    if (iterations.push(applied - before) % iterationsPerTick === 0) applier.isPaused = false;
  }
  return iterations;
}

t.test(
  "slow slots end an iteration early, so that the node can answer heartbeats between them",
  async (t) => {
    t.same(slotsPerIteration(0), [64, 36]);
    t.same(slotsPerIteration(5), Array(25).fill(4));
    t.same(slotsPerIteration(5, 2), Array(50).fill(2), "groups share the time");
    t.same(slotsPerIteration(500), Array(100).fill(1), "every iteration makes progress");
  },
);

t.test("after a slow slot, no iteration applies another before a tick could send a heartbeat", async (t) => {
  t.same(slotsPerIteration(500, 1, 3).slice(0, 6), [1, 0, 0, 1, 0, 0]);
  t.same(slotsPerIteration(0, 1, 3), [64, 36], "quick slots need no tick");
});
