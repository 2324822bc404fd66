import type { GroupId, NodeId } from "../../core/base/ids.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { keyText } from "../../core/kv/key-text.ts";
import type { ShardedPrefix, ShardGroup, ShardMap } from "../../core/kv/shards/map.ts";
import { ALL_HOME, hasSwitched, misplacedCount, shardsByGroup } from "../../core/kv/shards/map.ts";
import type { OwnedShards } from "../../core/kv/shards/owned-shards.ts";
import { entryFor, SHARD_COUNT, shardsIn } from "../../core/kv/shards/shard.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { demand } from "../oracles/violation.ts";

/** Invariants for shard maps, owners and leaders. Each throws a Violation. */

/** At most one group serves a shard, and it matches the map unless the shard is being moved. */
export function checkOwners(map: ShardMap, groups: readonly OwnedShards[]): void {
  for (const { prefix, owners } of map.prefixes) {
    const moving =
      map.move === undefined || hasSwitched(map) ? 0n : (entryFor([map.move], prefix)?.shards ?? 0n);
    const named = shardsByGroup(owners);
    let served = 0n;
    for (const { group, held } of groups) {
      const shards = entryFor(held, prefix)?.shards ?? 0n;
      const about = (): string => `group ${group} and ${keyText(prefix)} at epoch ${map.epoch}`;
      demand((served & shards) === 0n, "at most one group serves a shard", about);
      demand((shards | moving) === ((named.get(group) ?? 0n) | moving), "the map names the owner", about);
      served |= shards;
    }
  }
}

/** `changes` is the number of map changes that the root group has executed. */
export function checkNextMap(before: ShardMap, { epoch, move, prefixes }: ShardMap, changes: number): void {
  demand(epoch === changes, "no epoch is skipped", () => `epoch ${epoch} after ${changes} changes`);
  if (move?.epoch !== epoch) return;
  const owners = entryFor(before.prefixes, move.prefix)?.owners ?? ALL_HOME;
  const targets = entryFor(prefixes, move.prefix)?.targets;
  const isNeeded = shardsIn(move.shards).every(
    (shard) => owners[shard] === move.from && targets?.[shard] === move.to,
  );
  demand(isNeeded && move.from !== move.to, "a shard goes straight to its target", () => `move ${epoch}`);
}

/** Checks that a spread gives `count` groups equal shares, and moves as few shards as possible. */
export function checkSpread(sharded: ShardedPrefix, count: number): void {
  const countIn = (groups: readonly GroupId[], id: GroupId): number =>
    groups.filter((one) => one === id).length;
  const groups = [...new Set(sharded.targets)];
  const shares = groups.map((id) => countIn(sharded.targets, id));
  const isEven =
    groups.length === count && !groups.includes(ROOT_GROUP) && Math.max(...shares) - Math.min(...shares) <= 1;
  demand(
    isEven,
    "a spread is balanced",
    () => `${count} groups should share the shards evenly, but got ${shares.join(" ")}`,
  );
  const share = Math.floor(SHARD_COUNT / count);
  const owned = groups.map((id) => countIn(sharded.owners, id));
  const extras = Math.min(SHARD_COUNT % count, owned.filter((shards) => shards > share).length);
  const least = owned.reduce((left, shards) => left - Math.min(shards, share), SHARD_COUNT - extras);
  demand(
    misplacedCount(sharded) === least,
    "a spread moves as little as possible",
    () => `${misplacedCount(sharded)} shards move, but ${least} would be enough`,
  );
}

/** Every member of a group votes in it, so only an operator may put one on a learner. That pins the group. */
export function checkHosts({ id, members, isPinned }: ShardGroup, cluster: Membership): void {
  const learner = cluster.members.find((node) => node.role === "learner" && members.includes(node.id));
  demand(
    isPinned || learner === undefined,
    "no group is placed on a learner",
    () => `group ${id} is on ${learner?.name}`,
  );
}

/** The operator asks only for groups of three or five. A settled group is smaller only if it has every voter. */
export function checkSize({ id, members }: ShardGroup, cluster: Membership): void {
  const hasAll = cluster.members.every((node) => node.role !== "voter" || members.includes(node.id));
  demand(
    members.length === 3 || members.length === 5 || hasAll,
    "a group regains its size",
    () => `group ${id} is on the nodes ${members.join()}`,
  );
}

/**
 * Whether leaders are balanced: no chain of leadership transfers could move a leadership from one node to a node that leads two
 * groups fewer.
 */
export function areLeadersEven(
  groups: readonly ShardGroup[],
  leaders: ReadonlyMap<GroupId, NodeId>,
): boolean {
  const ledBy = (node: NodeId): readonly ShardGroup[] => groups.filter(({ id }) => leaders.get(id) === node);
  return groups.every(({ id }) => {
    const leader = leaders.get(id);
    if (leader === undefined) return false;
    const reached = new Set([leader]);
    for (const node of reached)
      for (const member of ledBy(node).flatMap(({ members }) => members)) reached.add(member);
    return [...reached].every((node) => ledBy(leader).length - ledBy(node).length < 2);
  });
}
