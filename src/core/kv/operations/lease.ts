import { EMPTY_BYTES } from "../../base/bytes.ts";
import { hasRule } from "../../base/cluster-version.ts";
import { failure } from "../../base/errors.ts";
import { RANGE_READ_BYTES_MAX, SLOT_KEYS_MAX, VALUE_BYTES_MAX } from "../../base/limits.ts";
import { count, field, flag, leaseId, owner, ttl } from "../arguments/fields.ts";
import { invalidWideIdReason } from "../arguments/invalid-reasons.ts";
import { wideIdOf } from "../lease-id.ts";
import { endLease, newAllowance } from "./expire.ts";
import { usableLease } from "./lifetime.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

// An expired lease counts as not found, even while its keys are still being deleted.

const GRANTED = { leaseId: field("positive", 21, "lease id"), ttlMs: field("positive", 22, "time to live") };

export const leaseGrant = operation({
  kind: "lease-grant",
  type: 8,
  admission: "queued",
  // If `leaseId` is 0, the state machine assigns a new id.
  fields: { leaseId: count(1, "lease id"), ttlMs: ttl(2) },
  options: { owner: owner(3), wideLeaseId: field("wideLeaseId", 4, "wide lease id") },
  result: GRANTED,
  invalidReason: invalidWideIdReason,
  access: () => "leases",
  leaseIds: ({ leaseId }) => [leaseId],
  expiringKeys: () => [EMPTY_BYTES],
  needsSpace: () => true,
  valueCost: READS_NO_VALUE,
  apply(grant, draft) {
    const { leaseId: wanted, ttlMs, owner } = grant;
    const { expiries, timeMs, revision } = draft;
    const leaseId = wanted === 0 ? draft.nextLeaseId() : wanted;
    if (expiries.lease(leaseId) !== undefined) {
      const message = `lease ${leaseId} already exists; choose another id, or leave it out`;
      return { kind: "failure", failure: failure("lease_exists", "not_applied", message) };
    }
    const lease = { ttlMs, expiresMs: timeMs + ttlMs, ...wideIdOf(grant) };
    expiries.setLease(leaseId, owner === undefined ? lease : { ...lease, owner }, revision);
    return { kind: "result", result: { kind: "lease-grant", revision, leaseId, ttlMs } };
  },
});

/** Resets a lease's TTL. */
export const leaseKeepAlive = operation({
  kind: "lease-keep-alive",
  type: 9,
  admission: "urgent",
  fields: { leaseId: leaseId(1) },
  // The leader refuses to renew a lease that it knows to be from `grantedBefore` or later. Earlier releases skip that field.
  options: { owner: owner(2), grantedBefore: field("positiveIfAny", 3, "revision") },
  result: GRANTED,
  access: () => "leases",
  leaseIds: ({ leaseId }) => [leaseId],
  valueCost: READS_NO_VALUE,
  apply({ leaseId, owner }, draft) {
    const { expiries, timeMs, revision } = draft;
    // In an older log, any etcd user may renew any lease.
    const isUnchecked =
      !hasRule(draft.clusterVersion, "etcd-lease-rights") &&
      draft.principals.get(owner ?? "")?.role === "none";
    const lease = usableLease(leaseId, isUnchecked ? undefined : owner, draft);
    if ("code" in lease) return { kind: "failure", failure: lease };
    const { ttlMs } = lease;
    expiries.setLease(leaseId, { ...lease, expiresMs: timeMs + ttlMs });
    return { kind: "result", result: { kind: "lease-keep-alive", revision, leaseId, ttlMs } };
  },
});

/** Revokes a lease and deletes its keys: the first 10,000 immediately, the rest in subsequent slots. */
export const leaseRevoke = operation({
  kind: "lease-revoke",
  type: 10,
  admission: "queued",
  fields: { leaseId: leaseId(1) },
  options: { owner: owner(2) },
  // Number of keys deleted immediately, and whether more remain.
  result: { count: count(12, "count"), more: flag(13) },
  access: () => "leases",
  leaseIds: ({ leaseId }) => [leaseId],
  changedKeysMax: () => SLOT_KEYS_MAX,
  valueCost: () => RANGE_READ_BYTES_MAX + VALUE_BYTES_MAX,
  *apply({ leaseId, owner }, draft) {
    const { expiries } = draft;
    const lease = usableLease(leaseId, owner, draft);
    if ("code" in lease) return { kind: "failure", failure: lease };
    expiries.setLease(leaseId, { ...lease, expiresMs: 0 });
    const before = expiries.keysHeld(leaseId);
    yield* endLease(draft, leaseId, newAllowance(SLOT_KEYS_MAX));
    const left = expiries.keysHeld(leaseId);
    const { revision } = draft;
    return {
      kind: "result",
      result: { kind: "lease-revoke", revision, count: before - left, more: left > 0 },
    };
  },
});
