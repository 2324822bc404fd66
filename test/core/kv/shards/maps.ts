import { assert } from "../../../../src/core/base/assert.ts";
import { type NodeId, nodeId } from "../../../../src/core/base/ids.ts";
import type { ShardMap } from "../../../../src/core/kv/shards/map.ts";
import { changedMap, type MapChange } from "../../../../src/core/kv/shards/map-change.ts";
import { GROUP_SIZE, spreadPlan } from "../../../../src/core/kv/shards/plans.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

export function nodesUpTo(count: number): readonly NodeId[] {
  return Array.from({ length: count }, (_, index) => nodeId(index + 1));
}

/** Throws if a change is refused. */
export function changed(map: ShardMap, changes: readonly MapChange[]): ShardMap {
  const next = changedMap(map, changes);
  assert(typeof next !== "string", `${next}`);
  return next;
}

export function spread(map: ShardMap, groups: number, nodes = 3): ShardMap {
  return changed(
    map,
    spreadPlan(map, { prefix: text("p/"), groups, nodes: nodesUpTo(nodes), size: GROUP_SIZE }),
  );
}

/** The map after all of its moves, without the groups that are retired. */
export function settled(map: ShardMap): ShardMap {
  const prefixes = map.prefixes.map((one) => ({ ...one, owners: one.targets }));
  return changed(
    { ...map, prefixes },
    map.groups.filter(({ isRetired }) => isRetired).map(({ id }) => ({ kind: "drop-group", id })),
  );
}
