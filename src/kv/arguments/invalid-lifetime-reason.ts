import { unreachable } from "../../base/assert.ts";
import type { Failure } from "../../base/errors.ts";
import { TTL_MS_MAX, TTL_MS_MIN } from "../../base/limits.ts";
import { badRequest } from "./invalid-key-reason.ts";
import type { Lifetime } from "./operation-parts.ts";

/** Why a key cannot be given this lifetime, whatever the store holds. */
export function invalidLifetimeReason(lifetime: Lifetime | undefined): Failure | undefined {
  if (lifetime === undefined) return undefined;
  switch (lifetime.kind) {
    case "ttl":
      return invalidTtlReason(lifetime.ttlMs);
    case "lease":
      return invalidLeaseIdReason(lifetime.leaseId);
    case "kept":
      return invalidNewTtlReason(lifetime.newTtlMs);
    default:
      return unreachable(lifetime);
  }
}

/** Checks a time to live that applies only to new keys. 0 means that they are permanent. */
export function invalidNewTtlReason(newTtlMs: number): Failure | undefined {
  return newTtlMs === 0 ? undefined : invalidTtlReason(newTtlMs);
}

export function invalidTtlReason(ttlMs: number): Failure | undefined {
  if (Number.isSafeInteger(ttlMs) && ttlMs >= TTL_MS_MIN && ttlMs <= TTL_MS_MAX) return undefined;
  return badRequest(
    `a time to live of ${ttlMs} ms is out of range; use whole ms from ${TTL_MS_MIN} (ttl_ms_min) to ${TTL_MS_MAX} ` +
      "(ttl_ms_max, ten years)",
  );
}

export function invalidLeaseIdReason(leaseId: number): Failure | undefined {
  if (Number.isSafeInteger(leaseId) && leaseId > 0) return undefined;
  return badRequest(`${leaseId} is not a lease id: ids are positive integers`);
}
