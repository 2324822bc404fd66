import t from "tap";
import { EMPTY_BYTES } from "../../../src/core/base/bytes.ts";
import { GROUP_ZERO } from "../../../src/core/base/ids.ts";
import { Applier } from "../../../src/node/runtime/applier.ts";
import { fakeContext } from "./fake-context.ts";

/** How many of 100 chosen slots are applied in each turn, if every slot takes `slotMs`. A tick follows every few turns. */
function slotsPerTurn(slotMs: number, groups = 1, turnsPerTick = 1): number[] {
  let applied = 0;
  const ignore = () => undefined;
  const context = fakeContext({
    clock: { nowMs: () => applied * slotMs },
    state: {
      next: () => (applied < 100 ? { kind: "batch", bytes: EMPTY_BYTES } : undefined),
      apply() {
        applied++;
        return [];
      },
      get isBehind() {
        return applied < 100;
      },
      machine: { notes: [], ownedShards: { group: GROUP_ZERO } },
    },
    time: { onApplied: ignore },
    proposals: { settle: ignore, batchOf: ignore },
    compaction: { note: ignore },
    replies: { head: {} },
  });
  const listener = { onApplied: ignore } as never;
  const applier = new Applier(context, listener, listener);
  const turns = [];
  for (let hasMore = true; hasMore; ) {
    const before = applied;
    hasMore = applier.run(groups);
    if (turns.push(applied - before) % turnsPerTick === 0) applier.isPaused = false;
  }
  return turns;
}

t.test("slow slots end a turn early, so that the node can answer heartbeats between them", async (t) => {
  t.same(slotsPerTurn(0), [64, 36]);
  t.same(slotsPerTurn(5), Array(25).fill(4));
  t.same(slotsPerTurn(5, 2), Array(50).fill(2), "groups share the time");
  t.same(slotsPerTurn(500), Array(100).fill(1), "every turn makes progress");
});

t.test("after a slow slot, no turn applies another before a tick could send a heartbeat", async (t) => {
  t.same(slotsPerTurn(500, 1, 3).slice(0, 6), [1, 0, 0, 1, 0, 0]);
  t.same(slotsPerTurn(0, 1, 3), [64, 36], "quick slots need no tick");
});
