import type { Failure } from "../../base/errors.ts";
import { failure } from "../../base/errors.ts";
import { GROUP_ZERO } from "../../base/ids.ts";
import { decodeShape } from "../../base/shape.ts";
import type { Operation } from "../command.ts";
import { declarationOf } from "../command.ts";
import { shownKey } from "../key-text.ts";
import { keysOfOperation } from "../operation-keys.ts";
import { type Holdings, movedAway } from "./holdings.ts";
import { locateTogether } from "./location.ts";
import { SCOPE, shardBit } from "./shard.ts";

/** Why this group does not execute an operation. The refusal leaves no result, so the request may go on elsewhere. */
export function writeRefusal(holdings: Holdings, operation: Operation): Failure | undefined {
  if (holdings.isWhole || operation.kind === "compact") return undefined;
  if (operation.kind === "delete-shards") {
    const scope = decodeShape(SCOPE, operation.scope);
    return typeof scope === "string" || holdings.servesAll(scope) ? undefined : movedAway(holdings);
  }
  const location = locateTogether(holdings.held, keysOfOperation(operation));
  if ("code" in location) return location;
  if (location.kind !== "tag") return holdings.group === GROUP_ZERO ? undefined : movedAway(holdings);
  const { prefix, shard } = location;
  if (!holdings.servesAll({ prefix, shards: shardBit(shard) })) return movedAway(holdings);
  if (!declarationOf(operation).namesLease(operation)) return undefined;
  const message = `${shownKey(prefix)} is sharded, and leases and locks stay in home: give the key a time to live (--ttl), and renew it with touch`;
  return failure("cross_shard", "not_applied", message);
}
