import t from "tap";
import { assert, present } from "../../../../src/core/base/assert.ts";
import type { GroupId } from "../../../../src/core/base/ids.ts";
import { ALL_HOME, EMPTY_MAP, misplacedCount } from "../../../../src/core/kv/shards/map.ts";
import { changedMap, type MapChange } from "../../../../src/core/kv/shards/map-change.ts";
import { removalPlan, replacementPlan, spreadPlan } from "../../../../src/core/kv/shards/plans.ts";
import { checkSpread } from "../../../../src/lab/shards/map-rules.ts";
import { fc } from "../../../framework/fast-check.ts";
import { changed, nodesUpTo, settled, spread } from "../../../framework/fixtures/shard-maps.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

const FIRST = 1 as GroupId;
const FOUR = settled(spread(EMPTY_MAP, 4));

t.test("each spread is balanced and moves the least, even before the last one has ended", async () => {
  const spreads = fc.array(fc.tuple(fc.integer({ min: 1, max: 50 }), fc.boolean()), { maxLength: 5 });
  await fc.assert(
    fc.property(spreads, (steps) => {
      let map = EMPTY_MAP;
      for (const [count, isAwaited] of steps) {
        map = spread(map, count);
        checkSpread(present(map.prefixes[0], "the prefix is sharded"), count);
        assert(map.groups.filter(({ isRetired }) => !isRetired).length === count, "spare groups are retired");
        if (isAwaited) map = settled(map);
      }
    }),
    { numRuns: 40 },
  );
});

t.test("from four groups to six, a third of the shards goes in few moves", async (t) => {
  let map = spread(FOUR, 6);
  t.same(map.prefixes.map(misplacedCount), [340]);
  while (map.prefixes.some((one) => misplacedCount(one) > 0))
    map = changed(map, [
      { kind: "begin-move" },
      { kind: "switch-owner", releasedAt: 1, adoptedAt: 2 },
      { kind: "end-move" },
    ]);
  t.ok(map.past.length <= 5);
});

t.test("removing or replacing a group moves only its own shards", async (t) => {
  for (const plan of [
    removalPlan(FOUR, FIRST),
    replacementPlan(FOUR, FIRST, { members: nodesUpTo(5), isPinned: true }),
  ]) {
    const { prefixes, groups } = changed(FOUR, plan);
    t.same(prefixes.map(misplacedCount), [256]);
    t.match(groups[0], { id: FIRST, isRetired: true });
  }
});

t.test("a merged prefix leaves the map, with its groups", async (t) => {
  const { prefixes, groups } = settled(spread(FOUR, 0));
  t.same([prefixes, groups], [[], []]);
});

t.test("a change that would lose shards is refused with its reason", async (t) => {
  const refused: readonly [MapChange, RegExp][] = [
    [{ kind: "drop-group", id: FIRST }, /still has shards/],
    [{ kind: "retire-group", id: FIRST }, /shards are assigned/],
    [{ kind: "add-group", members: [], isPinned: false }, /1 to 30 members/],
    [{ kind: "assign", prefix: text("p"), targets: ALL_HOME }, /overlaps 'p\/'/],
    [{ kind: "assign", prefix: text("p/x"), targets: ALL_HOME }, /overlaps 'p\/'/],
    [
      { kind: "assign", prefix: text("q/"), targets: ALL_HOME.with(0, 9 as GroupId) },
      /group 9 does not exist/,
    ],
    [{ kind: "begin-move" }, /no shard needs to move/],
    [{ kind: "switch-owner", releasedAt: 1, adoptedAt: 2 }, /no move/],
    [{ kind: "end-move" }, /no move/],
  ];
  for (const [change, reason] of refused) t.match(changedMap(FOUR, [change]), reason);
});

t.test("groups that are added while the cluster is small remember their size", async (t) => {
  const plan = spreadPlan(EMPTY_MAP, { prefix: Buffer.from("u/"), groups: 2, nodes: nodesUpTo(3), size: 5 });
  const short = { members: { length: 3 }, size: 5 };
  t.match(changed(EMPTY_MAP, plan).groups, [short, short]);
});
