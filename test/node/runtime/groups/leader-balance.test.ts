import t from "tap";
import { type GroupId, NOBODY, type NodeId, slot } from "../../../../src/core/base/ids.ts";
import { EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import { preferredLeaders } from "../../../../src/core/kv/shards/placement.ts";
import { LeaderBalance } from "../../../../src/node/runtime/groups/leader-balance.ts";

/** The times of the hand-overs in 20 s. The leader chooses a slot for each heartbeat. */
function transfers({ lag = 1, hasResigned = false }): number[] {
  const balance = new LeaderBalance(2 as NodeId);
  if (hasResigned) balance.onResigned(0);
  return Array.from({ length: 400 }, (_, beat) => beat * 50).filter((nowMs, beat) => {
    balance.onProgress({ learned: slot(100 + beat - lag) }, slot(100 + beat), nowMs);
    return balance.successor(nowMs, true) === 2;
  });
}

t.test("only a member that keeps up gets the lead, and attempts become rarer", async (t) => {
  t.same(transfers({}), [50, 2050, 6050, 14050]);
  t.same(transfers({ lag: 20 }), []);
});

t.test("a member that gave the lead away gets it back late", async (t) => {
  t.equal(transfers({ hasResigned: true })[0], 10_000);
});

t.test("a leader that cannot serve gives way", async (t) => {
  const balance = new LeaderBalance();
  t.strictSame(
    [true, false, false].map((canServe) => balance.successor(0, canServe)),
    [undefined, NOBODY, undefined],
  );
});

t.test("when a node fails, only the groups that it led change their leader", async (t) => {
  const members = [1, 2, 3] as NodeId[];
  const groups = ([1, 2, 3, 4, 5, 6] as GroupId[]).map((id) => ({
    id,
    members,
    isPinned: false,
    isRetired: false,
  }));
  const leaders = (alive: NodeId[]) =>
    groups.map(({ id }) => preferredLeaders({ ...EMPTY_MAP, groups }, alive).get(id));
  t.same(leaders(members), [1, 2, 3, 1, 2, 3]);
  t.same(leaders(members.slice(1)), [2, 2, 3, 3, 2, 3]);
});
