import { compareBytes, prefixEnd } from "../../core/base/bytes.ts";
import type { GroupId } from "../../core/base/ids.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { locate } from "../../core/kv/shards/location.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import { ALL_HOME, shardsByGroup } from "../../core/kv/shards/map.ts";
import type { Scope } from "../../core/kv/shards/shard.ts";
import { ALL_SHARDS, entryFor, shardBit } from "../../core/kv/shards/shard.ts";

/** The delay before retrying a request with the refreshed shard map after a `moved` response. */
export const MOVED_RETRY_MS = 25;

/** A part of an interval that lies wholly in the root group, or wholly under one sharded prefix. */
export interface Section extends KeyInterval {
  /** Absent in the root group. */
  readonly scope?: Scope;
}

/** The part of a section that one group serves. */
export interface Share extends Section {
  readonly group: GroupId;
}

/** Splits an interval at prefix boundaries, in ascending order. */
export function sectionsOf(
  prefixes: readonly Pick<Scope, "prefix">[],
  { start, end }: KeyInterval,
): readonly Section[] {
  const location = locate(prefixes, { start, end });
  if (location.kind === "home") return [{ start, end }];
  const { prefix } = location;
  if (location.kind === "tag") return [{ start, end, scope: { prefix, shards: shardBit(location.shard) } }];
  const last = prefixEnd(prefix);
  const beginsBefore = compareBytes(start, prefix) < 0;
  const endsAfter = last !== undefined && (end === undefined || compareBytes(last, end) < 0);
  return [
    ...(beginsBefore ? sectionsOf(prefixes, { start, end: prefix }) : []),
    {
      start: beginsBefore ? prefix : start,
      end: endsAfter ? last : end,
      scope: { prefix, shards: ALL_SHARDS },
    },
    ...(endsAfter ? sectionsOf(prefixes, { start: last, end }) : []),
  ];
}

/** Divides a section among the groups that serve it. */
export function sharesOf(map: ShardMap, { start, end, scope }: Section): readonly Share[] {
  if (scope === undefined) return [{ start, end, group: ROOT_GROUP }];
  const { prefix } = scope;
  return [...shardsByGroup(entryFor(map.prefixes, prefix)?.owners ?? ALL_HOME)]
    .map(([group, owned]) => ({ start, end, group, scope: { prefix, shards: owned & scope.shards } }))
    .filter((share) => share.scope.shards !== 0n);
}
