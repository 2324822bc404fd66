import { type Failure, failure } from "../../base/errors.ts";
import { COMMAND_BYTES_MAX, DEADLINE_AHEAD_MS_MAX, EXPIRIES_MAX, PRINCIPALS_MAX } from "../../base/limits.ts";
import { tooLarge } from "../../kv/arguments/invalid-key-reason.ts";
import type { Command } from "../../kv/command.ts";
import { invalidReason } from "../../kv/invalid-reason.ts";
import { addsExpiries, needsSpace } from "../../kv/operation-size.ts";

/** Results kept for repeats, over all clients; beyond it new mutations are refused with `overloaded`. */
const EXECUTED_RECORDS_MAX = 2_000_000;

/** The load of this node, which admission checks besides the command. */
export interface Load {
  /** The length of the command as it came, with any fields that this node does not know. */
  readonly commandBytes: number;
  /** Cluster time now. */
  readonly timeMs: number;
  /** There is no room to queue or apply more. */
  readonly isFull: boolean;
  readonly results: number;
  readonly expiries: number;
  readonly principals: number;
  /** Why writes that need room on the disk are refused; undefined while there is room. */
  readonly noSpace: Failure | undefined;
}

/** Why a command is not admitted, and so surely not applied; undefined: it may be proposed. */
export function admissionRefusal({ identity, operation }: Command, load: Load): Failure | undefined {
  const invalid = invalidReason(operation);
  if (invalid !== undefined) return invalid;
  // No message could carry its slot, and all later slots would wait for it.
  if (load.commandBytes > COMMAND_BYTES_MAX)
    return tooLarge("encoded request", load.commandBytes, COMMAND_BYTES_MAX, "txn_bytes_max");
  if (identity.deadlineMs > load.timeMs + DEADLINE_AHEAD_MS_MAX) {
    const message = "the request's deadline is more than 15 minutes of cluster time ahead";
    return failure("deadline_too_far", "not_applied", message);
  }
  if (load.isFull || load.results >= EXECUTED_RECORDS_MAX) {
    return overloaded("the leader has too much work waiting; try again later");
  }
  if (load.expiries >= EXPIRIES_MAX && addsExpiries(operation)) {
    return overloaded(`the cluster has reached its limit of ${EXPIRIES_MAX} leases and expiring keys`);
  }
  if (load.noSpace !== undefined && needsSpace(operation)) return load.noSpace;
  if (load.principals >= PRINCIPALS_MAX && operation.kind === "principal-create") {
    return overloaded(
      `the cluster has reached its limit of ${PRINCIPALS_MAX} principals; revoke unused ones`,
    );
  }
  return undefined;
}

function overloaded(message: string): Failure {
  return failure("overloaded", "not_applied", message);
}
