import { type Failure, failure } from "../../../core/base/errors.ts";
import type { Principal } from "../../../core/kv/access/principal.ts";
import { isUnrestricted, ROOT } from "../../../core/kv/access/principal.ts";
import type { Principals } from "../../../core/kv/access/principals.ts";
import type { Operation } from "../../../core/kv/command.ts";

/**
 * Keeps the leader of an encrypted cluster from proposing the revocation or demotion of its last admin. The state
 * machine cannot, because it does not know whether links are encrypted.
 */
export class LastAdmin {
  /** The admins whose revocation was admitted, and the cluster time until which it may be applied. */
  readonly #leaving = new WeakMap<Principal, number>();

  /** The reason to reject this revocation, if any. Otherwise it is recorded as admitted. */
  refusalOf(
    { id, untilMs }: { readonly id: string; readonly untilMs: number },
    principals: Pick<Principals, "get" | "entries">,
    timeMs: number,
  ): Failure | undefined {
    const target = principals.get(id);
    if (target === undefined || !isUnrestricted(target)) return undefined;
    const isStaying = ([other, one]: readonly [string, Principal]): boolean =>
      other !== id && isUnrestricted(one) && timeMs > (this.#leaving.get(one) ?? -1);
    if (!principals.entries().some(isStaying)) {
      const message = `${id} is the last admin, and the cluster cannot be managed without one; create another admin first, or rotate this one's key`;
      return failure("unsafe", "not_applied", message);
    }
    this.#leaving.set(target, untilMs);
    return undefined;
  }
}

/** The principal that is no longer an admin after this operation. */
export function demotedBy(operation: Operation): string | undefined {
  if (operation.kind === "principal-revoke") return operation.id;
  if (operation.kind !== "change-access") return undefined;
  const { change } = operation;
  if (change.kind === "set-rights") return isUnrestricted(change) ? undefined : change.id;
  return change.kind === "take-role" && change.name === ROOT ? change.id : undefined;
}
