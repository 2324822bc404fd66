import t from "tap";
import { assert } from "../../../../src/core/base/assert.ts";
import { type GroupId, type NodeId, nodeId } from "../../../../src/core/base/ids.ts";
import { decodeShape, encodeShape } from "../../../../src/core/base/shape.ts";
import { EMPTY_MAP, SHARD_MAP, type ShardMap } from "../../../../src/core/kv/shards/map.ts";
import { holdRelease, placementPlan, preferredLeaders } from "../../../../src/core/kv/shards/placement.ts";
import { areLeadersEven } from "../../../../src/lab/shards/map-rules.ts";
import { fc } from "../../../framework/fast-check.ts";
import { changed, nodesUpTo, settled, spread } from "../../../framework/fixtures/shard-maps.ts";

function mapOf(groups: readonly (readonly number[])[], isPinned = false): ShardMap {
  return changed(
    EMPTY_MAP,
    groups.map((members) => ({ kind: "add-group", members: members.map(nodeId), isPinned })),
  );
}

/** Follows the plans until there is none. */
function placed(map: ShardMap, nodes: readonly NodeId[], roundsLeft = 100): ShardMap {
  const plan = placementPlan(map, { members: nodes, available: nodes });
  assert(roundsLeft > 0, "placement comes to an end");
  return plan.length === 0 ? map : placed(settled(changed(map, plan)), nodes, roundsLeft - 1);
}

t.test("after nodes have joined or one has left, all hold equally many groups", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 12 }),
      fc.integer({ min: 4, max: 9 }),
      fc.integer({ min: -1, max: 3 }),
      (count, before, more) => {
        const nodes = nodesUpTo(before + more);
        const seats = placed(settled(spread(EMPTY_MAP, count, before)), nodes).groups.flatMap(
          ({ members }) => members,
        );
        const loads = nodes.map((node) => seats.filter((seat) => seat === node).length);
        return (
          loads.reduce((sum, load) => sum + load) === 3 * count &&
          Math.max(...loads) - Math.min(...loads) <= 1
        );
      },
    ),
    { numRuns: 40 },
  );
});

t.test("groups stay while a node is only down, and pinned ones until a member leaves", async (t) => {
  const uneven = [nodesUpTo(3), nodesUpTo(3)];
  t.same(placementPlan(mapOf(uneven), { members: nodesUpTo(5), available: nodesUpTo(5).slice(1) }), []);
  t.same(placed(mapOf(uneven, true), nodesUpTo(5)), mapOf(uneven, true));
  t.match(placed(mapOf([[1, 2, 4]], true), nodesUpTo(3)).groups, [{ members: [1, 2, 3], isPinned: true }]);
});

t.test("with as many groups as nodes, each node leads one", async (t) => {
  for (let count = 3; count <= 30; count++) {
    const leaders = preferredLeaders(spread(EMPTY_MAP, count, count), nodesUpTo(count));
    t.equal(new Set(leaders.values()).size, count);
  }
});

t.test("preferred leaders are live members, and no transfer would balance them better", async () => {
  const some = (minLength: number, maxLength: number) =>
    fc.subarray([...nodesUpTo(7)], { minLength, maxLength });
  await fc.assert(
    fc.property(fc.array(some(3, 3)), some(5, 7), (memberships, alive) => {
      const map = mapOf(memberships);
      const leaders = preferredLeaders(map, alive);
      const groups = map.groups.map((group) => ({
        ...group,
        members: group.members.filter((node) => alive.includes(node)),
      }));
      return (
        groups.every(({ id, members }) => members.some((node) => node === leaders.get(id))) &&
        areLeadersEven(groups, leaders)
      );
    }),
    { numRuns: 300 },
  );
});

t.test("the load is evened out in whichever order equally light nodes are listed", async (t) => {
  const groups = [
    [1, 2, 4],
    [1, 2, 3, 4, 5],
    [1, 3, 5],
    [1, 4, 5],
  ].map((members, index) => ({
    id: (index + 1) as GroupId,
    members: members as NodeId[],
    isPinned: index % 3 === 0,
    isRetired: false,
  }));
  const map = { ...EMPTY_MAP, nextGroup: 5 as GroupId, groups };
  const planOf = (...nodes: number[]) =>
    placementPlan(map, { members: nodes as NodeId[], available: nodes as NodeId[] });
  t.not(planOf(1, 2, 3, 4, 5).length, 0);
  t.strictSame(planOf(5, 4, 3, 1, 2), planOf(1, 2, 3, 4, 5));
});

t.test("a group that had to shrink grows again with the cluster", async (t) => {
  const sizeAt = (map: ShardMap) => map.groups.find(({ isRetired }) => !isRetired)?.members.length;
  for (const isPinned of [false, true]) {
    let map = mapOf([[1, 2, 3, 4, 5]], isPinned);
    const sizes = [
      [1, 2, 3, 4],
      [1, 2, 3],
      [1, 2],
      [1, 2, 6, 7],
      [1, 2, 6, 7, 8, 9],
    ].map((nodes) => {
      // The map is stored in between.
      map = decodeShape(SHARD_MAP, encodeShape(SHARD_MAP, placed(map, nodes.map(nodeId)))) as ShardMap;
      return sizeAt(map);
    });
    t.same(sizes, [4, 3, 2, 4, 5]);
  }
  t.equal(sizeAt(placed(mapOf([[1, 2, 3, 4]]), nodesUpTo(5))), 5, "also if an earlier release has shrunk it");
  t.equal(sizeAt(placed(mapOf([[1, 2, 3]]), nodesUpTo(5))), 3);
});

t.test("a learner gets no group, but keeps those that it has", async (t) => {
  const cluster = { members: nodesUpTo(4), available: nodesUpTo(4), learners: [nodeId(4)] };
  t.same(
    placementPlan(
      mapOf([
        [1, 2, 3],
        [1, 2, 3],
      ]),
      cluster,
    ),
    [],
  );
  t.same(placementPlan(mapOf([[1, 2, 4]]), cluster), []);
  t.match(
    placementPlan(
      mapOf([
        [1, 2, 9],
        [1, 2, 3],
      ]),
      cluster,
    )[0],
    { members: [1, 2, 3] },
  );
});

t.test("a hold on placement ends for good once the members differ", async () => {
  const [four, five] = [nodesUpTo(4), nodesUpTo(5)];
  const crowded = mapOf([0, 1, 2].map(() => [1, 2, 3]));
  const held = changed(crowded, [{ kind: "hold-placement", members: four }]);
  const plan = (map: ShardMap) => placementPlan(map, { members: four, available: four });
  t.same([holdRelease(held, four), plan(held)], [[], []]);
  t.notSame(plan(changed(held, holdRelease(held, five))), []);
});
