import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import { usageError } from "../../core/base/program-error.ts";
import { groupOf, type ShardMap } from "../../core/kv/shards/map.ts";
import { type Scope, SHARD_COUNT, type ShardSet, shardBit, shardsIn } from "../../core/kv/shards/shard.ts";
import { showKey } from "./key-text.ts";

/** Parses a shard list such as `0-99,512`. Throws a usage error that begins with `name`. */
export function parseShards(text: string, name: string): ShardSet {
  let shards = 0n;
  for (const part of text.split(",")) {
    const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(part) ?? [];
    const [first, last] = [Number(from), Number(to)];
    if (!(first <= last && last < SHARD_COUNT))
      throw usageError(
        `${name}: '${part}' is not a shard or range from 0 to ${SHARD_COUNT - 1}; write 0-99,512`,
      );
    shards |= shardBit(last + 1) - shardBit(first);
  }
  return shards;
}

/** The inverse of `parseShards`. */
export function showShards(shards: ShardSet): string {
  const lasts = shardsIn(shards & ~(shards >> 1n));
  return shardsIn(shards & ~(shards << 1n))
    .map((first, run) => (first === lasts[run] ? `${first}` : `${first}-${lasts[run]}`))
    .join(",");
}

/** Formats a scope, such as `256 shards of users/`. */
export function showScope({ prefix, shards }: Scope): string {
  const { length } = shardsIn(shards);
  return `${length} ${length === 1 ? "shard" : "shards"} of ${showKey(prefix)}`;
}

/** Parses a group number, or `home`. Throws a usage error. */
export function parseGroup(text: string): GroupId {
  if (text === "home") return ROOT_GROUP;
  if (/^\d{1,9}$/.test(text)) return Number(text) as GroupId;
  throw usageError(`'${text}' is not a group: use its number from kvadm shard ls, or home`);
}

/** Throws a usage error unless the map has this group. */
export function knownGroup(map: ShardMap, id: GroupId): GroupId {
  if (id === ROOT_GROUP || groupOf(map, id) !== undefined) return id;
  throw usageError(`there is no group ${id}: kvadm shard ls lists the groups`);
}
