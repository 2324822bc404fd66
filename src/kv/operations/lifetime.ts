import { type Failure, failure } from "../../base/errors.ts";
import { LEASE_KEYS_MAX } from "../../base/limits.ts";
import type { Lifetime } from "../arguments/operation-parts.ts";
import type { Draft } from "../draft.ts";
import { keyText } from "../key-text.ts";
import type { Expiry, Lease } from "../state.ts";

/** The lease, if it has not expired and belongs to `owner`. Without an `owner`, any live lease matches. */
export function foundLease(leaseId: number, owner: string | undefined, draft: Draft): Lease | undefined {
  const lease = draft.expiries.aliveLease(leaseId, draft.timeMs);
  return owner === undefined || owner === lease?.owner ? lease : undefined;
}

/** Why `owner` cannot put a key with this lifetime, or undefined when it can. */
export function lifetimeFailure(
  lifetime: Lifetime | undefined,
  owner: string | undefined,
  draft: Draft,
): Failure | undefined {
  if (lifetime?.kind !== "lease") return undefined;
  const { leaseId } = lifetime;
  if (foundLease(leaseId, owner, draft) === undefined) return leaseNotFound(leaseId);
  if (draft.expiries.keysHeld(leaseId) < LEASE_KEYS_MAX) return undefined;
  const message = `lease ${leaseId} holds ${LEASE_KEYS_MAX} keys, which is the limit; grant another one`;
  return failure("bad_value", "not_applied", message);
}

/** The expiry of a key that is put now; undefined for a permanent key. */
export function expiryOf(lifetime: Lifetime | undefined, key: Uint8Array, draft: Draft): Expiry | undefined {
  if (lifetime?.kind === "ttl") return ttlExpiry(lifetime.ttlMs, draft);
  if (lifetime?.kind !== "kept") return lifetime;
  if (draft.get(key) !== undefined) return draft.expiries.of(keyText(key));
  return lifetime.newTtlMs === 0 ? undefined : ttlExpiry(lifetime.newTtlMs, draft);
}

function ttlExpiry(ttlMs: number, { timeMs }: Draft): Expiry {
  return { kind: "ttl", expiresMs: timeMs + ttlMs };
}

export function leaseNotFound(leaseId: number): Failure {
  return failure("lease_not_found", "not_applied", `there is no lease ${leaseId}, or it has expired`);
}
