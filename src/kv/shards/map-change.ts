import { unreachable } from "../../base/assert.ts";
import { compareBytes, equalBytes } from "../../base/bytes.ts";
import type { GroupId, NodeId } from "../../base/ids.ts";
import { GROUP_ZERO } from "../../base/ids.ts";
import {
  GROUPS_MAX,
  MEMBERS_MAX,
  PAST_MOVES_MAX,
  PREFIX_BYTES_MAX,
  PREFIXES_MAX,
} from "../../base/limits.ts";
import { BOOLEAN, checked, listOf, variants } from "../../base/shape.ts";
import { shownKey } from "../key-text.ts";
import type { Handoff, ShardedPrefix, ShardGroup, ShardMap } from "./map.ts";
import {
  ALL_HOME,
  GROUP_ID,
  GROUP_MEMBERS,
  groupOf,
  HANDOFF_FIELDS,
  hasSwitched,
  isInUse,
  SHARD_GROUPS,
  shardsByGroup,
} from "./map.ts";
import type { ShardSet } from "./shard.ts";
import { entryFor, hasPrefix, SCOPE_FIELDS, shardBit } from "./shard.ts";

/** One change of the map. Operators say where shards belong; home's leader makes the moves. */
export type MapChange =
  /** The group gets the id `nextGroup`. */
  | { readonly kind: "add-group"; readonly members: readonly NodeId[]; readonly isPinned: boolean }
  | { readonly kind: "retire-group"; readonly id: GroupId }
  | { readonly kind: "drop-group"; readonly id: GroupId }
  /** Shards a prefix or changes its targets. It stops being sharded when all of it is in home and stays there. */
  | { readonly kind: "assign"; readonly prefix: Uint8Array; readonly targets: readonly GroupId[] }
  /** Begins to move the first misplaced shard, with all others that go the same way. */
  | { readonly kind: "begin-move" }
  /** The taker has adopted the shards. */
  | ({ readonly kind: "switch-owner" } & Handoff)
  | { readonly kind: "end-move" };

export const MAP_CHANGES = checked(
  listOf(
    variants<MapChange>({
      "add-group": { members: GROUP_MEMBERS, isPinned: BOOLEAN },
      "retire-group": { id: GROUP_ID },
      "drop-group": { id: GROUP_ID },
      assign: { prefix: SCOPE_FIELDS.prefix, targets: SHARD_GROUPS },
      "begin-move": {},
      "switch-owner": HANDOFF_FIELDS,
      "end-move": {},
    }),
  ),
  ({ length }) => length <= 2 * GROUPS_MAX + PREFIXES_MAX,
  "the number of changes",
);

/** The map of the next epoch after all of the changes, or the reason why one of them is refused. */
export function changedMap(before: ShardMap, changes: readonly MapChange[]): ShardMap | string {
  let map: ShardMap | string = { ...before, epoch: before.epoch + 1 };
  for (const change of changes) {
    map = afterChange(map, change);
    if (typeof map === "string") return map;
  }
  const { move, prefixes } = map;
  const isSharded = ({ prefix, owners, targets }: ShardedPrefix): boolean =>
    (move !== undefined && equalBytes(move.prefix, prefix)) ||
    [...owners, ...targets].some((id) => id !== GROUP_ZERO);
  return { ...map, prefixes: prefixes.filter(isSharded) };
}

function afterChange(map: ShardMap, change: MapChange): ShardMap | string {
  switch (change.kind) {
    case "add-group":
      return withGroup(map, change);
    case "retire-group":
      return withRetired(map, change.id);
    case "drop-group":
      if (isInUse(map, change.id)) return `group ${change.id} still has shards`;
      return { ...map, groups: map.groups.filter(({ id }) => id !== change.id) };
    case "assign":
      return withTargets(map, change);
    case "begin-move":
      return withMove(map);
    case "switch-owner":
      return withNewOwner(map, change);
    case "end-move":
      return hasSwitched(map) ? { ...map, move: undefined } : "no move is ready to end";
    default:
      return unreachable(change);
  }
}

function withGroup(map: ShardMap, wanted: Pick<ShardGroup, "members" | "isPinned">): ShardMap | string {
  const members = [...new Set(wanted.members)].sort((left, right) => left - right);
  if (members.length === 0 || members.length > MEMBERS_MAX) return `a group has 1 to ${MEMBERS_MAX} members`;
  if (map.groups.length >= GROUPS_MAX)
    return `a cluster has at most ${GROUPS_MAX} groups; remove those that are empty`;
  const group = { id: map.nextGroup, members, isPinned: wanted.isPinned, isRetired: false };
  return { ...map, nextGroup: (map.nextGroup + 1) as GroupId, groups: [...map.groups, group] };
}

function withRetired(map: ShardMap, id: GroupId): ShardMap | string {
  if (groupOf(map, id) === undefined) return `there is no group ${id}`;
  if (map.prefixes.some(({ targets }) => targets.includes(id))) return `shards are assigned to group ${id}`;
  return {
    ...map,
    groups: map.groups.map((group) => (group.id === id ? { ...group, isRetired: true } : group)),
  };
}

function withTargets(map: ShardMap, { prefix, targets }: Omit<ShardedPrefix, "owners">): ShardMap | string {
  if (prefix.length === 0 || prefix.length > PREFIX_BYTES_MAX)
    return `a sharded prefix has 1 to ${PREFIX_BYTES_MAX} bytes`;
  const unfit = [...new Set(targets)].find(
    (id) => id !== GROUP_ZERO && groupOf(map, id)?.isRetired !== false,
  );
  if (unfit !== undefined) return `group ${unfit} does not exist, or is being removed`;
  const known = entryFor(map.prefixes, prefix);
  const others = map.prefixes.filter((one) => one !== known);
  const nested = others.find((one) => hasPrefix(one.prefix, prefix) || hasPrefix(prefix, one.prefix));
  if (nested !== undefined)
    return `${shownKey(prefix)} overlaps ${shownKey(nested.prefix)}, which is sharded already`;
  if (others.length >= PREFIXES_MAX) return `a cluster has at most ${PREFIXES_MAX} sharded prefixes`;
  const prefixes = [...others, { prefix, owners: known?.owners ?? ALL_HOME, targets }];
  return { ...map, prefixes: prefixes.sort((left, right) => compareBytes(left.prefix, right.prefix)) };
}

function withMove(map: ShardMap): ShardMap | string {
  if (map.move !== undefined) return "a move is under way";
  for (const { prefix, owners, targets } of map.prefixes) {
    const first = owners.findIndex((owner, shard) => owner !== targets[shard]);
    const [from, to] = [owners[first], targets[first]];
    if (from === undefined || to === undefined) continue;
    const shards = (shardsByGroup(owners).get(from) ?? 0n) & (shardsByGroup(targets).get(to) ?? 0n);
    return { ...map, move: { prefix, shards, epoch: map.epoch, from, to } };
  }
  return "no shard needs to move";
}

function withNewOwner(map: ShardMap, { releasedAt, adoptedAt }: Handoff): ShardMap | string {
  const { move } = map;
  if (move === undefined || hasSwitched(map)) return "no move waits for its new owner";
  const prefixes = map.prefixes.map((one) => {
    if (!equalBytes(one.prefix, move.prefix)) return one;
    return { ...one, owners: reassigned(one.owners, move.shards, move.to) };
  });
  return { ...map, prefixes, past: [...map.past, { ...move, releasedAt, adoptedAt }].slice(-PAST_MOVES_MAX) };
}

/** A group for each shard, with `to` for these shards. */
export function reassigned(groups: readonly GroupId[], shards: ShardSet, to: GroupId): readonly GroupId[] {
  return groups.map((group, shard) => ((shards & shardBit(shard)) === 0n ? group : to));
}
