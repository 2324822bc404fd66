import t from "tap";
import { type GroupId, type NodeId, slot } from "../../../../src/core/base/ids.ts";
import { EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import { preferredLeaders } from "../../../../src/core/kv/shards/placement.ts";
import { LeaderBalance } from "../../../../src/node/runtime/groups/leader-balance.ts";

t.test("only a member that keeps up is ready to lead", async (t) => {
  const firstReadyBeat = (lag: number): number => {
    const balance = new LeaderBalance(2 as NodeId);
    return Array.from({ length: 400 }).findIndex((_, beat) => {
      balance.onProgress({ learned: slot(100 + beat - lag) }, slot(100 + beat), 50 * beat);
      return balance.isReady(50 * beat);
    });
  };
  t.same([1, 20].map(firstReadyBeat), [1, -1]);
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
