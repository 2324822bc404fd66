import type { GroupId, NodeId } from "../../base/ids.ts";
import type { ShardGroup, ShardMap } from "./map.ts";
import { isInUse } from "./map.ts";
import type { MapChange } from "./map-change.ts";
import { GROUP_SIZE, leastLoaded, replacementPlan } from "./plans.ts";

/** Which nodes should hold and lead the groups, as nodes join, leave and fail. */

export interface ClusterNodes {
  /** All members of the cluster. */
  readonly members: readonly NodeId[];
  /** Those that answer and may take a group. */
  readonly available: readonly NodeId[];
}

/**
 * Replaces one group that lacks a member, or else one that evens out the load. Empty when nothing is to be done. A
 * node that is only down keeps its groups.
 */
export function placementPlan(
  map: ShardMap,
  { members: all, available }: ClusterNodes,
): readonly MapChange[] {
  const groups = map.groups.filter(({ isRetired }) => !isRetired);
  const byLoad = leastLoaded(
    groups.map(({ members }) => members),
    available,
  );
  for (const { id, members, isPinned } of groups) {
    const staying = members.filter((node) => all.includes(node));
    const size = Math.min(isPinned ? members.length : Math.max(members.length, GROUP_SIZE), all.length);
    if (staying.length === members.length && size === members.length) continue;
    const next = [...new Set([...staying, ...byLoad])].slice(0, size);
    // A group without a majority cannot give its shards away, and its move would hold up all others.
    if (next.length === size && hasMajority(members, available))
      return replacementPlan(map, id, { members: next, isPinned });
  }
  const [lightest] = byLoad;
  if (lightest === undefined || available.length < all.length) return [];
  const groupsAt = (node: NodeId): readonly ShardGroup[] =>
    groups.filter(({ members }) => members.includes(node));
  for (const node of byLoad.toReversed()) {
    if (groupsAt(node).length - groupsAt(lightest).length < 2) break;
    const group = groupsAt(node).find(({ members, isPinned }) => !isPinned && !members.includes(lightest));
    if (group === undefined) continue;
    const members = group.members.map((member) => (member === node ? lightest : member));
    return replacementPlan(map, group.id, { members, isPinned: false });
  }
  return [];
}

/** A group with shards that could decide nothing any more if only these nodes were left. */
export function strandedGroup(map: ShardMap, nodes: readonly NodeId[]): ShardGroup | undefined {
  return map.groups.find(({ id, members }) => !hasMajority(members, nodes) && isInUse(map, id));
}

/** A leader for each group, spread over the nodes that are alive. Nodes that see the same ones alive agree on it. */
export function preferredLeaders(map: ShardMap, alive: readonly NodeId[]): ReadonlyMap<GroupId, NodeId> {
  const leaders = new Map<GroupId, NodeId>();
  const counts = new Map<NodeId, number>();
  const led = (node: NodeId): number => counts.get(node) ?? 0;
  // Each change of a leader makes the counts more even, so this ends.
  for (let isSettled = false; !isSettled; ) {
    isSettled = true;
    for (const { id, members, isRetired } of map.groups) {
      const [best] = members
        .filter((node) => alive.includes(node))
        .sort((left, right) => led(left) - led(right));
      const leader = leaders.get(id);
      if (isRetired || best === undefined || (leader !== undefined && led(leader) - led(best) < 2)) continue;
      if (leader !== undefined) counts.set(leader, led(leader) - 1);
      counts.set(best, led(best) + 1);
      leaders.set(id, best);
      isSettled = false;
    }
  }
  return leaders;
}

function hasMajority(members: readonly NodeId[], nodes: readonly NodeId[]): boolean {
  return 2 * members.filter((node) => nodes.includes(node)).length > members.length;
}
