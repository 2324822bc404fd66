import { requestOptionsOf } from "../../../client/arguments/deadline.ts";
import type { Claim } from "../../../client/replies.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { HttpError } from "../http/http-error.ts";
import type { Context, Lasting } from "../http/route.ts";

/** The timeout for revoking a lease whose id never reached the caller. */
const REVOKE_MS = 2_000;

/** The lock's lease: an existing one, or a new one with this TTL. */
export type LockLease =
  { readonly kind: "lease"; readonly leaseId: number } | { readonly kind: "ttl"; readonly ttlMs: number };

export interface Wanted {
  readonly name: Uint8Array;
  readonly lockLease: LockLease;
  readonly value: Uint8Array;
  /** 0 disables waiting. */
  readonly waitMs: number;
}

type Claiming = Context & Lasting;

/** Acquires the lock. Throws a 409 if it is still held when the wait times out. */
export async function claim(request: Context, wanted: Wanted): Promise<Claim> {
  const { lockLease, waitMs } = wanted;
  const context = { ...request, ...(waitMs > 0 ? request.lasting() : { signal: request.gone() }) };
  const claimed =
    lockLease.kind === "lease"
      ? await claimFor(context, wanted, lockLease.leaseId)
      : await claimByGrants(context, wanted, lockLease.ttlMs);
  if (claimed !== undefined) return claimed;
  const waited = waitMs === 0 ? "" : `, even after waiting ${waitMs} ms`;
  throw new HttpError(409, "lock_held", `it is held by another client${waited}`, { retryable: true });
}

function claimFor(
  { client, change, signal }: Claiming,
  { name, value, waitMs }: Wanted,
  leaseId: number,
): Promise<Claim | undefined> {
  return client.claimLock(name, leaseId, { ...requestOptionsOf(change), value, waitMs, signal });
}

/** A lease can expire during an outage. The caller never saw this one, so queue again for the rest of the wait. */
async function claimByGrants(context: Claiming, wanted: Wanted, ttlMs: number): Promise<Claim | undefined> {
  const endMs = context.clock.nowMs() + wanted.waitMs;
  for (let { waitMs } = wanted; ; waitMs = Math.max(0, Math.ceil(endMs - context.clock.nowMs()))) {
    try {
      return await claimByGrant(context, { ...wanted, waitMs }, ttlMs);
    } catch (error) {
      if (waitMs === 0 || context.gone().aborted || !hasCode(error, "lease_not_found")) throw error;
    }
  }
}

/**
 * Acquires the lock with a new lease. The client learns the lease only from the response, so it is kept alive here, and
 * revoked if the lock is not acquired.
 */
async function claimByGrant(context: Claiming, wanted: Wanted, ttlMs: number): Promise<Claim | undefined> {
  const { client, change, gone } = context;
  const { leaseId } = await client.grantLease({ ...change, ttlMs });
  let isTold = false;
  try {
    const claimed = await (wanted.waitMs > 0 ? claimWhileHeld : claimFor)(context, wanted, leaseId);
    isTold = claimed !== undefined && !gone().aborted;
    return claimed;
  } finally {
    if (!isTold) await client.revokeLease(leaseId, { timeoutMs: REVOKE_MS }).catch(() => undefined);
  }
}

async function claimWhileHeld(
  context: Claiming,
  wanted: Wanted,
  leaseId: number,
): Promise<Claim | undefined> {
  const { client, change } = context;
  const held = await client.holdLease(leaseId);
  try {
    const claimed = await claimFor(context, wanted, leaseId);
    // Renew once more, so that the caller gets the lease's full time to live.
    if (claimed !== undefined) await client.keepLeaseAlive(leaseId, change);
    return claimed;
  } finally {
    held.stop();
  }
}
