import { EMPTY_BYTES } from "../../base/bytes.ts";
import { hasRule } from "../../base/cluster-version.ts";
import { type Failure, failure } from "../../base/errors.ts";
import { LEASE_KEYS_MAX } from "../../base/limits.ts";
import { covers, type Grant, prefixGrant } from "../access/grants.ts";
import { keyAccess } from "../access/key-access.ts";
import type { Lifetime, PutEntry } from "../arguments/operation-parts.ts";
import type { Draft } from "../draft.ts";
import type { KeyTest } from "../expiries.ts";
import { keyText } from "../key-text.ts";
import { isOverwrittenLock, leaseInKey } from "../lock-key.ts";
import type { Expiry, Lease } from "../state.ts";

/** In a log from before the rule `etcd-lease-rights`, another user's lease is refused if it has more keys. */
const SHARED_LEASE_KEYS_MAX_BEFORE_0_5 = 1_000;
/** Predicates cached by a user's grants. Each lease caches the last predicate that its keys satisfied. */
const WRITE_TESTS = new WeakMap<readonly Grant[], KeyTest>();

/**
 * The lease, if it has not expired and `owner` may use it. Without an `owner`, any live lease will do. A principal may use
 * its own leases. One with the role `none` follows etcd's rule instead: it may use those whose keys it may all write.
 * The leader narrows that rule for principals that are not etcd users (`withOwnLeases`).
 */
export function usableLease(leaseId: number, owner: string | undefined, draft: Draft): Lease | Failure {
  const lease = draft.expiries.aliveLease(leaseId, draft.timeMs);
  if (lease === undefined) return leaseNotFound(leaseId);
  if (owner === undefined) return lease;
  const { role, grants = [] } = draft.principals.resolved(owner) ?? {};
  const isUpgraded = hasRule(draft.clusterVersion, "etcd-lease-rights");
  if (owner === lease.owner && !(isUpgraded && role === "none")) return lease;
  if (role !== "none") return leaseNotFound(leaseId);
  if (covers(grants, prefixGrant("write", EMPTY_BYTES))) return lease;
  const mayWrite = WRITE_TESTS.get(grants) ?? ((key) => covers(grants, keyAccess("write", key)));
  WRITE_TESTS.set(grants, mayWrite);
  const isChecked = isUpgraded || draft.expiries.keysHeld(leaseId) <= SHARED_LEASE_KEYS_MAX_BEFORE_0_5;
  if (isChecked && draft.expiries.holdsOnly(leaseId, mayWrite)) return lease;
  const keys = isChecked
    ? `keys that ${owner} may not write`
    : `more than ${SHARED_LEASE_KEYS_MAX_BEFORE_0_5} keys`;
  const whose = isUpgraded ? "" : " belongs to another principal, and";
  return failure("forbidden", "not_applied", `lease ${leaseId}${whose} holds ${keys}`);
}

export function leaseIdsIn(lifetime: Lifetime | undefined): readonly number[] {
  return lifetime?.kind === "lease" ? [lifetime.leaseId] : [];
}

export function expiringKeysOf({ key, lifetime }: Omit<PutEntry, "value">): readonly Uint8Array[] {
  return lifetime === undefined || (lifetime.kind === "kept" && lifetime.newTtlMs === 0) ? [] : [key];
}

/** Returns an error if `owner` may not put the key with this lifetime. */
export function lifetimeFailure(
  key: Uint8Array,
  lifetime: Lifetime | undefined,
  owner: string | undefined,
  draft: Draft,
): Failure | undefined {
  if (lifetime?.kind !== "lease") return undefined;
  const { leaseId } = lifetime;
  const lease = usableLease(leaseId, owner, draft);
  if ("code" in lease) return lease;
  // The key has kept its creation revision, so it would displace the current holder and revive its old token.
  const joinsQueue = hasRule(draft.clusterVersion, "overwritten-locks") && leaseInKey(key) === leaseId;
  if (joinsQueue && isOverwrittenLock(key, draft.leased(key))) {
    const message = `this lock key was overwritten without lease ${leaseId}, so its lock is lost; delete the key before you attach that lease`;
    return failure("fenced", "not_applied", message);
  }
  if (draft.expiries.keysHeld(leaseId) < LEASE_KEYS_MAX) return undefined;
  const message = `lease ${leaseId} holds ${LEASE_KEYS_MAX} keys, which is the limit; grant another one`;
  return failure("bad_value", "not_applied", message);
}

/** Computes the expiry for a put, or undefined for a permanent key. */
export function expiryOf(lifetime: Lifetime | undefined, key: Uint8Array, draft: Draft): Expiry | undefined {
  if (lifetime?.kind === "ttl") return ttlExpiry(lifetime.ttlMs, draft);
  if (lifetime?.kind !== "kept") return lifetime;
  if (draft.head(key) !== undefined) return draft.expiries.of(keyText(key));
  return lifetime.newTtlMs === 0 ? undefined : ttlExpiry(lifetime.newTtlMs, draft);
}

function ttlExpiry(ttlMs: number, { ttlStartMs }: Draft): Expiry {
  return { kind: "ttl", expiresMs: ttlStartMs + ttlMs };
}

function leaseNotFound(leaseId: number): Failure {
  return failure("lease_not_found", "not_applied", `there is no lease ${leaseId}, or it has expired`);
}
