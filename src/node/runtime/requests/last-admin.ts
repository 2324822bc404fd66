import { type Failure, failure } from "../../../core/base/errors.ts";
import { isPermanentAdmin, isUnrestricted, ROOT } from "../../../core/kv/access/principal.ts";
import type { Principals } from "../../../core/kv/access/principals.ts";
import type { Operation } from "../../../core/kv/command.ts";

/**
 * Keeps the leader of an encrypted cluster from proposing the revocation or demotion of its last admin. The state
 * machine cannot, because it does not know whether links are encrypted. `pending` is what the leader has admitted
 * and not applied yet.
 */
export function lastAdminRefusal(
  id: string,
  principals: Pick<Principals, "entries">,
  pending: readonly Operation[],
): Failure | undefined {
  const leaving = new Set([id, ...pending.map(demotedBy)]);
  const admins = principals.entries().filter(([, principal]) => isPermanentAdmin(principal));
  if (!admins.some(([admin]) => admin === id) || admins.some(([admin]) => !leaving.has(admin)))
    return undefined;
  const message = `${id} is the last admin, and the cluster cannot be managed without one; create another admin that does not expire, or rotate this one's key`;
  return failure("unsafe", "not_applied", message);
}

/** Refuses an admin that expires, unless another one outlasts it. */
export function expiringAdminRefusal(
  operation: Operation,
  principals: Pick<Principals, "entries">,
): Failure | undefined {
  const change = operation.kind === "change-access" ? operation.change : undefined;
  if (change?.kind !== "add-expiring-principal" || !isUnrestricted(change)) return undefined;
  if (principals.entries().some(([, principal]) => isPermanentAdmin(principal))) return undefined;
  const message = `${change.id} would be the last admin, which cannot expire; create an admin without a TTL first`;
  return failure("unsafe", "not_applied", message);
}

/** The principal that is no longer an admin after this operation. */
export function demotedBy(operation: Operation): string | undefined {
  if (operation.kind === "principal-revoke") return operation.id;
  if (operation.kind !== "change-access") return undefined;
  const { change } = operation;
  if (change.kind === "set-rights") return isUnrestricted(change) ? undefined : change.id;
  return change.kind === "take-role" && change.name === ROOT ? change.id : undefined;
}
