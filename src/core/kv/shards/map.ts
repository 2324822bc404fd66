import type { GroupId, NodeId } from "../../base/ids.ts";
import { isNodeId, ROOT_GROUP } from "../../base/ids.ts";
import type { FieldShapes, Shape } from "../../base/shape.ts";
import { BOOLEAN, checked, listOf, optional, struct, WHOLE } from "../../base/shape.ts";
import type { Scope, ShardSet } from "./shard.ts";
import { hasPrefix, SCOPE_FIELDS, SHARD_COUNT, shardBit, shardOf } from "./shard.ts";

/** A group other than the root group. Its members never change: a new group with other members takes its shards instead. */
export interface ShardGroup {
  readonly id: GroupId;
  /** Sorted. */
  readonly members: readonly NodeId[];
  /** Whether an operator chose the members. The group is then replaced only when one of them leaves the cluster. */
  readonly isPinned: boolean;
  /** The number of members that it should have. Set only if too few nodes were available. */
  readonly size?: number;
  /** Whether the group is dropped once it has no shards. */
  readonly isRetired: boolean;
  /**
   * Set when an operator has declared its quorum lost. It is then retired and serves no requests, and `members` lists
   * only the survivor to copy its shards from, if any.
   */
  readonly isLost?: true;
}

export interface ShardedPrefix {
  readonly prefix: Uint8Array;
  /** The group that serves each shard. */
  readonly owners: readonly GroupId[];
  /** Each shard's target group. */
  readonly targets: readonly GroupId[];
}

/** Shards are moved in batches, because finding even one shard's keys requires a full prefix scan. */
export interface Move extends Scope {
  /** The map epoch at which the move started, which also identifies the move. */
  readonly epoch: number;
  readonly from: GroupId;
  readonly to: GroupId;
}

/** The source group has a shard's changes below `releasedAt`, and the target group has those above `adoptedAt`. */
export interface Handoff {
  readonly releasedAt: number;
  /** Greater than `releasedAt`, so a key's revisions keep increasing. */
  readonly adoptedAt: number;
}

/** Maps keys to groups. Stored in the root group and replicated to every node. */
export interface ShardMap {
  /** Incremented on each change; 0 if the cluster was never sharded. */
  readonly epoch: number;
  readonly nextGroup: GroupId;
  /** Sorted by id. */
  readonly groups: readonly ShardGroup[];
  /** Sorted. Prefixes do not overlap. */
  readonly prefixes: readonly ShardedPrefix[];
  /** The move in progress, if any. It ends when the source group has deleted its rows. */
  readonly move: Move | undefined;
  /** Set when an operator has canceled that move. Stored alongside the map and not sent to clients. */
  readonly isCancelled?: true;
  /** Placement plans nothing while these are the cluster's members, because an operator has canceled a move. Stored likewise. */
  readonly heldFor?: readonly NodeId[];
  /** Recent moves that transferred ownership, oldest first. */
  readonly past: readonly (Move & Handoff)[];
}

export const EMPTY_MAP: ShardMap = {
  epoch: 0,
  nextGroup: 1 as GroupId,
  groups: [],
  prefixes: [],
  move: undefined,
  past: [],
};

/** The owners of an unsharded prefix. */
export const ALL_HOME: readonly GroupId[] = new Array<GroupId>(SHARD_COUNT).fill(ROOT_GROUP);

export function groupOf({ groups }: ShardMap, id: GroupId): ShardGroup | undefined {
  return groups.find((group) => group.id === id);
}

/** The number of members that the operator chose. Before 0.12.0, a group of five could shrink to four without a record. */
export function chosenSize({ members, isPinned, size }: ShardGroup): number {
  return size ?? (members.length === 4 && !isPinned ? 5 : members.length);
}

export function isLost(map: ShardMap, id: GroupId): boolean {
  return groupOf(map, id)?.isLost === true;
}

/** The group that serves a key. */
export function ownerOf({ prefixes }: ShardMap, key: Uint8Array): GroupId {
  const sharded = prefixes.find(({ prefix }) => hasPrefix(key, prefix));
  return sharded?.owners[shardOf(key, sharded.prefix)] ?? ROOT_GROUP;
}

/** Cached, because clients need it for every page and a map's lists are immutable. */
const SHARDS_BY_GROUP = new WeakMap<readonly GroupId[], ReadonlyMap<GroupId, ShardSet>>();

/** Inverts a shard-to-group assignment. */
export function shardsByGroup(groups: readonly GroupId[]): ReadonlyMap<GroupId, ShardSet> {
  const known = SHARDS_BY_GROUP.get(groups);
  if (known !== undefined) return known;
  const sets = new Map<GroupId, ShardSet>();
  SHARDS_BY_GROUP.set(groups, sets);
  for (const [shard, group] of groups.entries()) sets.set(group, (sets.get(group) ?? 0n) | shardBit(shard));
  return sets;
}

/** Whether the current move has transferred ownership. */
export function hasSwitched({ move, past }: ShardMap): boolean {
  return move !== undefined && past.at(-1)?.epoch === move.epoch;
}

/** Whether a group owns shards, is due to receive some, or is involved in the current move. */
export function isInUse({ prefixes, move }: ShardMap, id: GroupId): boolean {
  if (move?.from === id || move?.to === id) return true;
  return prefixes.some(({ owners, targets }) => owners.includes(id) || targets.includes(id));
}

/** Number of shards that are not in their target group. */
export function misplacedCount({ owners, targets }: ShardedPrefix): number {
  return owners.filter((owner, shard) => owner !== targets[shard]).length;
}

export const GROUP_ID: Shape<GroupId> = {
  write: (writer, id) => void writer.u32(id),
  read: (reader) => reader.u32() as GroupId,
};
export const NODE_ID = checked<number, NodeId>(WHOLE, isNodeId, "a node's id");
export const GROUP_MEMBERS = listOf(NODE_ID);
export const SHARD_GROUPS = checked(
  listOf(GROUP_ID),
  ({ length }) => length === SHARD_COUNT,
  "the number of shards",
);
export const HANDOFF_FIELDS: FieldShapes<Handoff> = { releasedAt: WHOLE, adoptedAt: WHOLE };
const MOVE_FIELDS: FieldShapes<Move> = { ...SCOPE_FIELDS, epoch: WHOLE, from: GROUP_ID, to: GROUP_ID };
export const MOVE = struct(MOVE_FIELDS);

/** The lost flag and the size share the `isPinned` byte, which older clients then read as false. */
const LOST_MARK = 2;
const SIZE_SHIFT = 2;
const SHARD_GROUP: Shape<ShardGroup> = {
  write(writer, group) {
    GROUP_ID.write(writer, group.id);
    GROUP_MEMBERS.write(writer, group.members);
    writer.u8(group.isLost ? LOST_MARK : Number(group.isPinned) | ((group.size ?? 0) << SIZE_SHIFT));
    BOOLEAN.write(writer, group.isRetired);
  },
  read(reader) {
    const [id, members, mark] = [GROUP_ID.read(reader), GROUP_MEMBERS.read(reader), reader.u8()];
    const group = { id, members, isPinned: (mark & 1) === 1, isRetired: BOOLEAN.read(reader) };
    if (mark >> SIZE_SHIFT > 0) return { ...group, size: mark >> SIZE_SHIFT };
    return mark === LOST_MARK ? { ...group, isLost: true } : group;
  },
};

export const SHARD_MAP = struct<Omit<ShardMap, "isCancelled" | "heldFor">>({
  epoch: WHOLE,
  nextGroup: GROUP_ID,
  groups: listOf(SHARD_GROUP),
  prefixes: listOf(
    struct<ShardedPrefix>({ prefix: SCOPE_FIELDS.prefix, owners: SHARD_GROUPS, targets: SHARD_GROUPS }),
  ),
  move: optional(MOVE),
  past: listOf(struct<Move & Handoff>({ ...MOVE_FIELDS, ...HANDOFF_FIELDS })),
});
