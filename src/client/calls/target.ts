import type { GroupId } from "../../core/base/ids.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { Address } from "../../core/base/seams.ts";
import { invalidAddressReason } from "../../core/base/text/endpoint-text.ts";
import type { Operation } from "../../core/kv/command.ts";
import { keysOfOperation } from "../../core/kv/command.ts";
import { locateTogether } from "../../core/kv/shards/location.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import { ownerOf } from "../../core/kv/shards/map.ts";
import type { Scope } from "../../core/kv/shards/shard.ts";
import { entryFor } from "../../core/kv/shards/shard.ts";
import { misuse } from "../arguments/misuse.ts";

/** Where a request goes: to the leader (possibly forwarded), to any replica, or to one specific node. */
export type Target = (
  | { readonly kind: "leader" }
  | { readonly kind: "replica" }
  | { readonly kind: "node"; readonly address: Address }
) & {
  /**
   * The target group; the root group by default. If its shards have moved, a fixed group fails the request with
   * `moved`. A function is called with the newest map for each attempt, so the request follows the shards.
   */
  readonly group?: GroupId | ((map: ShardMap) => GroupId);
  /** Restricts a range or a watch to these shards. */
  readonly scope?: Scope;
};

export const LEADER: Target = { kind: "leader" };
export const REPLICA: Target = { kind: "replica" };

export function groupOfTarget({ group = ROOT_GROUP }: Target, map: ShardMap): GroupId {
  return typeof group === "number" ? group : group(map);
}

/** Returns the target routed to the group that owns this key. */
export function atKey({ kind }: { readonly kind: "leader" | "replica" }, key: Uint8Array): Target {
  return { kind, group: (map) => ownerOf(map, key) };
}

/**
 * The leader of the group that executes an operation. An operation that spans tags goes to the root group, which
 * decides by the current map.
 */
export function executorOf(operation: Operation): Target {
  const group = (map: ShardMap): GroupId => {
    if (map.prefixes.length === 0) return ROOT_GROUP;
    const location = locateTogether(map.prefixes, keysOfOperation(operation));
    return "shard" in location
      ? (entryFor(map.prefixes, location.prefix)?.owners[location.shard] ?? ROOT_GROUP)
      : ROOT_GROUP;
  };
  return { kind: "leader", group };
}

/** Targets one node. Throws `bad_request` for an invalid address. */
export function nodeAt(address: Address): Target {
  const reason = invalidAddressReason(address);
  if (reason !== undefined) throw misuse(reason);
  return { kind: "node", address };
}
