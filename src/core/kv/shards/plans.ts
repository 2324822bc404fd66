import type { GroupId, NodeId } from "../../base/ids.ts";
import { ROOT_GROUP } from "../../base/ids.ts";
import { GROUPS_MAX } from "../../base/limits.ts";
import type { ShardedPrefix, ShardGroup, ShardMap } from "./map.ts";
import { ALL_HOME, chosenSize, isInUse } from "./map.ts";
import type { MapChange } from "./map-change.ts";
import { entryFor, SHARD_COUNT } from "./shard.ts";

/** Translates operator requests into shard map changes. Each plan moves as few shards as possible. */

export const GROUP_SIZE = 3;

type NewGroup = Pick<ShardGroup, "members" | "isPinned" | "size">;

/** Balances shards across `groups`, so that shard counts differ by at most one. */
export function balanced(current: readonly GroupId[], groups: readonly GroupId[]): readonly GroupId[] {
  const share = Math.floor(SHARD_COUNT / groups.length);
  // When the shards do not divide evenly, the largest groups keep the extra ones, which saves moves.
  const vacancies = new Map(
    largestFirst(current, groups).map((id, rank) => [
      id,
      share + (rank < SHARD_COUNT % groups.length ? 1 : 0),
    ]),
  );
  const surplus: { readonly shard: number; readonly from: GroupId }[] = [];
  for (const [shard, from] of current.entries()) {
    const left = vacancies.get(from) ?? 0;
    if (left > 0) vacancies.set(from, left - 1);
    else surplus.push({ shard, from });
  }
  // Minimizes the number of source and target pairs, because each requires a scan of the source group's keys.
  surplus.sort((left, right) => left.from - right.from);
  const targets = [...current];
  for (const [id, left] of vacancies) for (const { shard } of surplus.splice(0, left)) targets[shard] = id;
  return targets;
}

/** A prefix's target groups, excluding the root group. */
export function targetGroups({ targets }: Pick<ShardedPrefix, "targets">): readonly GroupId[] {
  return [...new Set(targets)].filter((id) => id !== ROOT_GROUP);
}

export interface Spread {
  readonly prefix: Uint8Array;
  /** The number of groups; 0 merges the prefix back into the root group. */
  readonly groups: number;
  /** The nodes that may become members of new groups. */
  readonly nodes: readonly NodeId[];
  /** Number of members per new group. If `nodes` has fewer, the group grows later. */
  readonly size: number;
}

/** Spreads a prefix evenly. Reuses empty groups before creating new ones, and retires groups that become empty. */
export function spreadPlan(
  map: ShardMap,
  { prefix, groups: count, nodes, size }: Spread,
): readonly MapChange[] {
  const known = entryFor(map.prefixes, prefix);
  const owners = known?.owners ?? ALL_HOME;
  const before = largestFirst(owners, known === undefined ? [] : targetGroups(known));
  const empty = map.groups.filter(({ id, isRetired }) => !isRetired && !isInUse(map, id)).map(({ id }) => id);
  const groups = [...before, ...empty].slice(0, count);
  const placed = map.groups.filter(({ isRetired }) => !isRetired).map(({ members }) => members);
  const changes: MapChange[] = [];
  const reused = groups.length;
  while (groups.length < count) {
    const members = leastLoaded(placed, nodes).slice(0, size);
    placed.push(members);
    const id = (map.nextGroup + groups.length - reused) as GroupId;
    groups.push(id);
    changes.push(...addition(id, { members, isPinned: false, size: size > GROUP_SIZE ? size : 0 }));
  }
  changes.push({ kind: "assign", prefix, targets: count === 0 ? ALL_HOME : balanced(owners, groups) });
  for (const id of before.slice(count)) {
    if (map.prefixes.every((one) => one === known || !one.targets.includes(id)))
      changes.push({ kind: "retire-group", id });
  }
  return changes;
}

/** Reassigns a group's shards to the prefix's other groups, or to the root group if there are none, and retires it. */
export function removalPlan(map: ShardMap, id: GroupId): readonly MapChange[] {
  return retiring(map, id, (targets) => {
    const others = targetGroups({ targets }).filter((other) => other !== id);
    return others.length === 0 ? ALL_HOME : balanced(targets, others);
  });
}

/** Reassigns a group's shards to a new group with different members, and retires it. */
export function replacementPlan(map: ShardMap, id: GroupId, wanted: NewGroup): readonly MapChange[] {
  return [
    ...addition(map.nextGroup, wanted),
    ...retiring(map, id, (targets) => targets.map((target) => (target === id ? map.nextGroup : target))),
  ];
}

/**
 * Declares a group lost, and reassigns its shards to a new group on `nodes`. Its shards are copied from `survivor`, and
 * without one they start empty.
 */
export function lossPlan(
  map: ShardMap,
  lost: ShardGroup,
  survivor: NodeId | undefined,
  nodes: readonly NodeId[],
): readonly MapChange[] {
  const placed = map.groups.filter(({ isRetired }) => !isRetired).map((group) => group.members);
  const { id } = lost;
  const size = Math.max(chosenSize(lost), GROUP_SIZE);
  const isReplaced =
    map.groups.length < GROUPS_MAX && map.prefixes.some(({ targets }) => targets.includes(id));
  const heir = { members: leastLoaded(placed, nodes).slice(0, size), isPinned: false, size };
  return [
    ...(isReplaced ? replacementPlan(map, id, heir) : removalPlan(map, id)),
    { kind: "lose-group", id, survivor },
  ];
}

/** Sorts nodes by the number of groups that they host, fewest first. */
export function leastLoaded(
  groups: readonly (readonly NodeId[])[],
  nodes: readonly NodeId[],
): readonly NodeId[] {
  return largestFirst(groups.flat(), nodes.toReversed()).toReversed();
}

/** Adds a group that will get this id. */
export function addition(id: GroupId, { members, isPinned, size = 0 }: NewGroup): readonly MapChange[] {
  const added = { kind: "add-group", members, isPinned } as const;
  return size > members.length ? [added, { kind: "set-size", id, size }] : [added];
}

function retiring(
  map: ShardMap,
  id: GroupId,
  without: (targets: readonly GroupId[]) => readonly GroupId[],
): readonly MapChange[] {
  const affected = map.prefixes.filter(({ targets }) => targets.includes(id));
  return [
    ...affected.map(
      ({ prefix, targets }): MapChange => ({ kind: "assign", prefix, targets: without(targets) }),
    ),
    { kind: "retire-group", id },
  ];
}

/** Sorts ids by how often they occur in `uses`. */
function largestFirst<Id>(uses: readonly Id[], ids: readonly Id[]): readonly Id[] {
  const counts = new Map<Id, number>();
  for (const id of uses) counts.set(id, (counts.get(id) ?? 0) + 1);
  return ids.toSorted((left, right) => (counts.get(right) ?? 0) - (counts.get(left) ?? 0));
}
