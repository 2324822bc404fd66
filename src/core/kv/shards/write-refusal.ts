import { CLUSTER_LATEST, type ClusterVersion, hasRule } from "../../base/cluster-version.ts";
import type { Failure } from "../../base/errors.ts";
import { failure } from "../../base/errors.ts";
import { ROOT_GROUP } from "../../base/ids.ts";
import { decodeShape } from "../../base/shape.ts";
import type { Operation } from "../command.ts";
import { declarationOf, keysOfOperation } from "../command.ts";
import { shownKey } from "../key-text.ts";
import { locateTogether } from "./location.ts";
import { movedAway, type OwnedShards } from "./owned-shards.ts";
import { SCOPE, shardBit } from "./shard.ts";

/**
 * Returns an error if this group cannot execute the operation. The refusal is not stored as a result, so another group
 * may still execute the request. A backup can mark the side log of every group.
 */
export function writeRefusal(
  ownedShards: OwnedShards,
  operation: Operation,
  version: ClusterVersion = CLUSTER_LATEST,
): Failure | undefined {
  if (ownedShards.isWhole || operation.kind === "compact") return undefined;
  if (operation.kind === "note-backup" && hasRule(version, "group-side-logs")) return undefined;
  if (
    (operation.kind === "delete-shards" || operation.kind === "clear-range") &&
    operation.scope !== undefined
  ) {
    const scope = decodeShape(SCOPE, operation.scope);
    return typeof scope === "string" || ownedShards.servesAll(scope) ? undefined : movedAway(ownedShards);
  }
  const location = locateTogether(ownedShards.held, keysOfOperation(operation));
  if ("code" in location) return location;
  if (location.kind !== "tag") return ownedShards.group === ROOT_GROUP ? undefined : movedAway(ownedShards);
  const { prefix, shard } = location;
  if (!ownedShards.servesAll({ prefix, shards: shardBit(shard) })) return movedAway(ownedShards);
  if (declarationOf(operation).leaseIds(operation).length === 0) return undefined;
  const message = `${shownKey(prefix)} is sharded, and leases and locks stay in home: give the key a time to live (--ttl), and renew it with touch`;
  return failure("cross_shard", "not_applied", message);
}
