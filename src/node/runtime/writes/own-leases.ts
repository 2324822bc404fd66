// The state machine applies etcd's lease rule to every principal with the role `none`, and members of different releases
// must agree on that. So it is the leader that isolates such a principal, by what it proposes.

import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { covers, prefixGrant } from "../../../core/kv/access/grants.ts";
import { isIsolated } from "../../../core/kv/access/principal.ts";
import { declarationOf, type Operation } from "../../../core/kv/command.ts";
import type { Machine } from "../../../core/kv/machine.ts";
import { encodedCommand } from "./encoded-command.ts";
import type { Admitted } from "./proposals.ts";

/** No principal has this id, so the state machine finds no lease for it. */
const NO_OWNER = "#";
const WRITING_ALL = prefixGrant("write", EMPTY_BYTES);

/**
 * Hides all leases from a command of an isolated principal, unless it names only its own. An unknown lease counts as foreign,
 * because a pending slot may grant it. The command is still proposed, since it may be a retry whose result is stored.
 */
export function withOwnLeases(
  admitted: Admitted,
  machine: Pick<Machine, "principals" | "expiries">,
): Admitted {
  const { identity, operation, payload } = admitted.command;
  if (!("owner" in operation) || operation.kind === "lease-grant") return admitted;
  const { owner = "" } = operation;
  if (!isIsolatedOwner(owner, machine)) return admitted;
  const leaseIds = declarationOf(operation).leaseIds(operation);
  if (leaseIds.every((id) => machine.expiries.lease(id)?.owner === owner)) return admitted;
  return {
    ...admitted,
    ...encodedCommand(identity, { ...operation, owner: NO_OWNER }),
    sentPayload: payload,
  };
}

/** Whether the operation grants a lease that `withOwnLeases` hides until the leader has applied it. */
export function grantsIsolatedLease(operation: Operation, machine: Pick<Machine, "principals">): boolean {
  return operation.kind === "lease-grant" && isIsolatedOwner(operation.owner ?? "", machine);
}

function isIsolatedOwner(owner: string, { principals }: Pick<Machine, "principals">): boolean {
  const principal = principals.resolved(owner);
  return principal !== undefined && isIsolated(principal) && !covers(principal.grants ?? [], WRITING_ALL);
}
