import type { GroupId, NodeId } from "../../base/ids.ts";
import { NOBODY } from "../../base/ids.ts";
import type { ShardGroup, ShardMap } from "./map.ts";
import { chosenSize, isInUse } from "./map.ts";
import type { MapChange } from "./map-change.ts";
import { GROUP_SIZE, leastLoaded, replacementPlan } from "./plans.ts";

/** Group and leader placement as nodes join, leave and fail. */

export interface ClusterNodes {
  /** All members of the cluster. */
  readonly members: readonly NodeId[];
  /** Members that are reachable, and have finished joining. */
  readonly available: readonly NodeId[];
  /** Members that keep the groups they have, but get no others: every member of a group votes in it. */
  readonly learners?: readonly NodeId[];
}

/**
 * Plans the replacement of one group, to restore a missing member or else to balance load. Empty if no change is
 * needed. A node that is merely down keeps its groups.
 */
export function placementPlan(
  map: ShardMap,
  { members: all, available, learners = [] }: ClusterNodes,
): readonly MapChange[] {
  if (map.heldFor !== undefined) return [];
  const groups = map.groups.filter(({ isRetired }) => !isRetired);
  const byLoad = leastLoaded(
    groups.map(({ members }) => members),
    available.filter((node) => !learners.includes(node)),
  );
  const hosts = all.filter((node) => !learners.includes(node));
  for (const group of groups) {
    const { id, members, isPinned } = group;
    const staying = members.filter((node) => all.includes(node));
    const size = Math.max(chosenSize(group), isPinned ? 0 : GROUP_SIZE);
    const possible = Math.min(size, new Set([...staying, ...hosts]).size);
    if (staying.length === members.length && possible === members.length) continue;
    const next = [...new Set([...staying, ...byLoad])].slice(0, possible);
    // A group without quorum cannot release its shards, and its move would block all others.
    if (next.length === possible && hasMajority(members, available))
      return replacementPlan(map, id, { members: next, isPinned, size });
  }
  if (byLoad.length < hosts.length) return [];
  const groupsAt = (node: NodeId): readonly ShardGroup[] =>
    groups.filter(({ members }) => members.includes(node));
  // The least loaded node may already be in every movable group, while an equally loaded one is not.
  const least = Math.min(...byLoad.map((node) => groupsAt(node).length));
  for (const lightest of byLoad.filter((node) => groupsAt(node).length === least))
    for (const node of byLoad.toReversed()) {
      if (groupsAt(node).length - least < 2) break;
      const group = groupsAt(node).find(({ members, isPinned }) => !isPinned && !members.includes(lightest));
      if (group === undefined) continue;
      const members = group.members.map((member) => (member === node ? lightest : member));
      return replacementPlan(map, group.id, { members, isPinned: false, size: chosenSize(group) });
    }
  return [];
}

/** Ends the hold on placement once the members differ, so that it does not return with the same members. */
export function holdRelease({ heldFor }: ShardMap, members: readonly NodeId[]): readonly MapChange[] {
  if (heldFor === undefined) return [];
  const isSame = heldFor.length === members.length && heldFor.every((node) => members.includes(node));
  return isSame ? [] : [{ kind: "hold-placement", members: [] }];
}

/** Finds a group that has shards, or may get some, and would lose quorum if only these nodes were left. */
export function groupWithoutMajority(map: ShardMap, nodes: readonly NodeId[]): ShardGroup | undefined {
  return map.groups.find(
    ({ id, members, isRetired }) => !hasMajority(members, nodes) && (!isRetired || isInUse(map, id)),
  );
}

/**
 * A chain of leadership transfers: each node becomes the leader of its group and, unless it is the last, gives up the
 * next group.
 */
type Chain = readonly (readonly [ShardGroup, NodeId])[];

/**
 * Assigns a leader to each group, balanced across the live nodes. The result is deterministic for a given set of live
 * nodes. After a failure it starts from the all-nodes assignment, so unaffected groups keep their leaders.
 */
export function preferredLeaders(map: ShardMap, alive: readonly NodeId[]): ReadonlyMap<GroupId, NodeId> {
  const groups = map.groups.filter(({ isRetired }) => !isRetired);
  const all = groups.flatMap(({ members }) => members);
  return spreadLeaders(groups, alive, spreadLeaders(groups, all, new Map()));
}

/** Assigns each leaderless group to the least loaded node reachable through a chain of leadership transfers. */
function spreadLeaders(
  all: readonly ShardGroup[],
  alive: readonly NodeId[],
  before: ReadonlyMap<GroupId, NodeId>,
): ReadonlyMap<GroupId, NodeId> {
  const led = new Map(alive.map((node) => [node, new Set<ShardGroup>()]));
  const keeperOf = ({ id }: ShardGroup) => led.get(before.get(id) ?? NOBODY);
  for (const group of all) keeperOf(group)?.add(group);
  const load = (node: NodeId): number => led.get(node)?.size ?? 0;
  for (const next of all.filter((group) => keeperOf(group) === undefined)) {
    const chains = new Map<NodeId, Chain>();
    const extend = (chain: Chain, group: ShardGroup): void => {
      for (const node of group.members)
        if (led.has(node) && !chains.has(node)) chains.set(node, [...chain, [group, node]]);
    };
    extend([], next);
    for (const [node, chain] of chains) for (const group of led.get(node) ?? []) extend(chain, group);
    const [best] = [...chains].sort(([left], [right]) => load(left) - load(right));
    for (const [group, leader] of best?.[1] ?? []) {
      for (const node of group.members) led.get(node)?.delete(group);
      led.get(leader)?.add(group);
    }
  }
  return new Map([...led].flatMap(([node, groups]) => Array.from(groups, ({ id }) => [id, node] as const)));
}

export function hasMajority(members: readonly NodeId[], nodes: readonly NodeId[]): boolean {
  return 2 * members.filter((node) => nodes.includes(node)).length > members.length;
}
