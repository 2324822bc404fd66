import t from "tap";
import { type GroupId, ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { ALL_HOME, type ShardMap } from "../../../src/core/kv/shards/map.ts";
import { groupPoll } from "../../../src/tools/monitor/group-poll.ts";
import { cancelMoves, type Layout, loseGroups } from "../../../src/tools/shards/repairs.ts";
import { changed } from "../../framework/fixtures/shard-maps.ts";
import { reporting, VIEW } from "../monitor/polled-groups.ts";

const ONE = 1 as GroupId;
const MINORITY = { n1: "silent", n3: "silent" } as const;

function layoutOf(map: ShardMap, reports: Parameters<typeof reporting>[0]): Layout {
  const view = { ...VIEW, map };
  const available = view.nodes.filter(({ name }) => reports[name] !== "silent").map(({ id }) => id);
  return {
    ...view,
    available,
    learners: { count: 0, available: [] },
    groups: groupPoll(view, reporting(reports)).groups,
  };
}

function movingTo(id: GroupId, map: ShardMap): ShardMap {
  const targets = ALL_HOME.map(() => id);
  return changed(map, [{ kind: "assign", prefix: Buffer.from("users/"), targets }, { kind: "begin-move" }]);
}

t.test("a move is cancelled only if its source group has a majority", async (t) => {
  const map = movingTo(ROOT_GROUP, VIEW.map);
  t.throws(() => cancelMoves(layoutOf(map, MINORITY)), {
    reason: "unsafe",
    message: /only its source group.*start n1, n3.*group recover 1/,
  });
  t.match(cancelMoves(layoutOf(map, { n3: "silent" })), {
    changes: [{ kind: "cancel-moves" }, { kind: "hold-placement" }],
    losses: [],
  });
  t.strictSame(cancelMoves(layoutOf(VIEW.map, MINORITY)), [], "nothing moves");
});

t.test(
  "a recovery copies from the survivor that has applied most, and is neither repeated nor cancelled",
  async (t) => {
    const groups = VIEW.map.groups.map((group) => ({ ...group, members: VIEW.nodes.map(({ id }) => id) }));
    const map = { ...VIEW.map, groups };
    const reports = { ...MINORITY, n2: { applied: 7 }, n4: { applied: 8, keys: 3 }, n5: "silent" } as const;
    const repair = loseGroups(layoutOf(map, reports), [ONE], "recover");
    t.match(repair, { losses: [/n4 has not applied; it has 3 keys/] });
    const lost = changed(map, "changes" in repair ? repair.changes : []);
    t.match(lost.groups[0], { isLost: true, members: [4] });
    t.strictSame(loseGroups(layoutOf(lost, reports), [ONE], "recover"), []);
    t.strictSame(cancelMoves(layoutOf(lost, reports)), []);
  },
);

t.test("an operator who would abandon keys learns of the survivor that has them", async (t) => {
  t.match(loseGroups(layoutOf(VIEW.map, MINORITY), [ONE], "abandon"), {
    losses: [/all keys in 1024 shards.*group recover 1 would copy them from n2/],
  });
});

t.test("the loss of a move's target risks writes only if that group had the shards before", async (t) => {
  const merged = changed(movingTo(ROOT_GROUP, VIEW.map), [
    { kind: "switch-owner", releasedAt: 1, adoptedAt: 2 },
    { kind: "end-move" },
  ]);
  const back = movingTo(ONE, merged);
  const abandon = (map: ShardMap) => loseGroups(layoutOf(map, MINORITY), [ONE], "abandon");
  const steps = [/declare group 1 lost/, /cancel the move.*the source group keeps its keys/];
  t.match(abandon(back), { steps, losses: [/at the very end of the move/] });
  t.match(abandon({ ...back, past: [] }), { steps, losses: [] });
});
