import { unreachable } from "../../base/assert.ts";
import { compareBytes, equalBytes } from "../../base/bytes.ts";
import { hasRule } from "../../base/cluster-version.ts";
import type { GroupId, NodeId } from "../../base/ids.ts";
import { ROOT_GROUP } from "../../base/ids.ts";
import {
  GROUPS_MAX,
  MEMBERS_MAX,
  PAST_MOVES_MAX,
  PREFIX_BYTES_MAX,
  PREFIXES_MAX,
} from "../../base/limits.ts";
import {
  BOOLEAN,
  checked,
  encodeShape,
  listOf,
  optional,
  type Shape,
  variants,
  WHOLE,
} from "../../base/shape.ts";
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
  isLost,
  NODE_ID,
  SHARD_GROUPS,
  shardsByGroup,
} from "./map.ts";
import type { ShardSet } from "./shard.ts";
import { entryFor, hasPrefix, SCOPE_FIELDS, shardBit } from "./shard.ts";

/** A shard map change. Operators assign shards, and the root group's leader moves them. */
export type MapChange = RoutineChange | Repair;

type RoutineChange =
  /** The group gets the id `nextGroup`. */
  | { readonly kind: "add-group"; readonly members: readonly NodeId[]; readonly isPinned: boolean }
  | { readonly kind: "retire-group"; readonly id: GroupId }
  | { readonly kind: "drop-group"; readonly id: GroupId }
  /** Shards a prefix or changes its targets. It stops being sharded when all of it is in the root group and stays there. */
  | { readonly kind: "assign"; readonly prefix: Uint8Array; readonly targets: readonly GroupId[] }
  /** Starts moving the first misplaced shard, along with all others that have the same source and target. */
  | { readonly kind: "begin-move" }
  /** The target group has adopted the shards. */
  | ({ readonly kind: "switch-owner" } & Handoff)
  | { readonly kind: "end-move" };

/** The map changes that only the operation `repair-map` carries. */
type Repair =
  /** Cancels the current and pending moves, except those out of lost groups. */
  | { readonly kind: "cancel-moves" }
  /** Declares a retired group lost. `survivor` is the member whose copy of the shards is used. */
  | { readonly kind: "lose-group"; readonly id: GroupId; readonly survivor: NodeId | undefined }
  /** Ends a move whose shards stay with the source group. */
  | { readonly kind: "drop-move" }
  /** Records that a group has fewer members than it should. */
  | { readonly kind: "set-size"; readonly id: GroupId; readonly size: number }
  /** Suspends automatic placement while these are the members, or until shards are assigned again. An empty list resumes it. */
  | { readonly kind: "hold-placement"; readonly members: readonly NodeId[] };

const ROUTINE_SHAPES = {
  "add-group": { members: GROUP_MEMBERS, isPinned: BOOLEAN },
  "retire-group": { id: GROUP_ID },
  "drop-group": { id: GROUP_ID },
  assign: { prefix: SCOPE_FIELDS.prefix, targets: SHARD_GROUPS },
  "begin-move": {},
  "switch-owner": HANDOFF_FIELDS,
  "end-move": {},
};

function changeList(change: Shape<MapChange>, lengthMax: number): Shape<readonly MapChange[]> {
  return checked(listOf(change), ({ length }) => length <= lengthMax, "the number of changes");
}

export const MAP_CHANGES = changeList(variants<RoutineChange>(ROUTINE_SHAPES), 2 * GROUPS_MAX + PREFIXES_MAX);
export const MAP_REPAIRS = changeList(
  variants<MapChange>({
    ...ROUTINE_SHAPES,
    "cancel-moves": {},
    "lose-group": { id: GROUP_ID, survivor: optional(NODE_ID) },
    "drop-move": {},
    "set-size": { id: GROUP_ID, size: checked(WHOLE, (size) => size >= 1 && size <= MEMBERS_MAX, "a size") },
    "hold-placement": { members: GROUP_MEMBERS },
  }),
  GROUPS_MAX * (4 + PREFIXES_MAX),
);

/** Builds the operation that applies these changes to the map at `epoch`. */
export function mapOperation(epoch: number, changes: readonly MapChange[]) {
  const kind = changes.every((change) => change.kind in ROUTINE_SHAPES) ? "change-map" : "repair-map";
  return { kind, epoch, changes: encodeShape(MAP_REPAIRS, changes) } as const;
}

/** Omits the changes that a cluster of this version cannot store. */
export function supportedChanges(
  changes: readonly MapChange[],
  version: number | undefined,
): readonly MapChange[] {
  // A leader of the last release does not raise an older cluster to the floor.
  return changes.filter(({ kind }) => kind !== "hold-placement" || hasRule(version, "held-placement"));
}

/** Applies the changes and returns the next epoch's map, or the reason for rejecting them. */
export function changedMap(before: ShardMap, changes: readonly MapChange[]): ShardMap | string {
  let map: ShardMap | string = { ...before, epoch: before.epoch + 1 };
  for (const change of changes) {
    map = afterChange(map, change);
    if (typeof map === "string") return map;
  }
  const { move, prefixes } = map;
  const isSharded = ({ prefix, owners, targets }: ShardedPrefix): boolean =>
    (move !== undefined && equalBytes(move.prefix, prefix)) ||
    [...owners, ...targets].some((id) => id !== ROOT_GROUP);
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
      return hasSwitched(map) ? withoutMove(map) : "no move is ready to end";
    case "cancel-moves":
      return withoutPlans(map);
    case "lose-group":
      return withLost(map, change);
    case "drop-move":
      return isCalledOff(map) ? withoutMove(map) : "no move is cancelled";
    case "set-size":
      return {
        ...map,
        groups: map.groups.map((one) => (one.id === change.id ? { ...one, size: change.size } : one)),
      };
    case "hold-placement": {
      const { heldFor: _, ...released } = map;
      return change.members.length === 0 ? released : { ...map, heldFor: change.members };
    }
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

function withLost(
  map: ShardMap,
  { id, survivor }: Extract<Repair, { kind: "lose-group" }>,
): ShardMap | string {
  const group = groupOf(map, id);
  if (group?.isRetired !== true) return `group ${id} does not exist, or is not retired`;
  if (survivor !== undefined && !group.members.includes(survivor))
    return `node ${survivor} is not a member of group ${id}`;
  const members = survivor === undefined ? [] : [survivor];
  const lost = { id, members, isPinned: false, isRetired: true, isLost: true } as const;
  return { ...map, groups: map.groups.map((one) => (one === group ? lost : one)) };
}

/** Groups that keep their shards are no longer retired, and groups that were only waiting for shards are retired. */
function withoutPlans(map: ShardMap): ShardMap {
  const prefixes = map.prefixes.map((one) => ({
    ...one,
    targets: one.owners.map((owner, shard) => (isLost(map, owner) ? (one.targets[shard] ?? owner) : owner)),
  }));
  const isTarget = (all: readonly ShardedPrefix[], id: GroupId): boolean =>
    all.some(({ targets }) => targets.includes(id));
  const groups = map.groups.map((group) => ({
    ...group,
    isRetired: !isTarget(prefixes, group.id) && (group.isRetired || isTarget(map.prefixes, group.id)),
  }));
  const isCancelled = map.move !== undefined && !hasSwitched(map) && !isLost(map, map.move.from);
  return { ...map, prefixes, groups, ...(isCancelled && { isCancelled }) };
}

function withoutMove({ isCancelled: _, ...map }: ShardMap): ShardMap {
  return { ...map, move: undefined };
}

/** Whether the move in progress may end without a new owner. */
function isCalledOff(map: ShardMap): boolean {
  return map.move !== undefined && !hasSwitched(map) && (map.isCancelled ?? isLost(map, map.move.to));
}

function withTargets(
  { heldFor: _, ...map }: ShardMap,
  { prefix, targets }: Omit<ShardedPrefix, "owners">,
): ShardMap | string {
  if (prefix.length === 0 || prefix.length > PREFIX_BYTES_MAX)
    return `a sharded prefix has 1 to ${PREFIX_BYTES_MAX} bytes`;
  const unfit = [...new Set(targets)].find(
    (id) => id !== ROOT_GROUP && groupOf(map, id)?.isRetired !== false,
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
  // A lost group's shards are unavailable, so they move first.
  const lost = map.groups.find(({ id, isLost }) => isLost && isInUse(map, id))?.id;
  for (const { prefix, owners, targets } of map.prefixes) {
    const first = owners.findIndex((owner, shard) => owner !== targets[shard] && owner === (lost ?? owner));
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
  if (isLost(map, move.to)) return `group ${move.to} is lost`;
  const prefixes = map.prefixes.map((one) => {
    if (!equalBytes(one.prefix, move.prefix)) return one;
    return { ...one, owners: reassigned(one.owners, move.shards, move.to) };
  });
  return { ...map, prefixes, past: [...map.past, { ...move, releasedAt, adoptedAt }].slice(-PAST_MOVES_MAX) };
}

/** Returns the shard-to-group assignment with these shards assigned to `to`. */
export function reassigned(groups: readonly GroupId[], shards: ShardSet, to: GroupId): readonly GroupId[] {
  return groups.map((group, shard) => ((shards & shardBit(shard)) === 0n ? group : to));
}
