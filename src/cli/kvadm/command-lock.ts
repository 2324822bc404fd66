// Serializes commands that change the same thing in several steps, across all machines.
//
// The lock is a lease without keys, whose ID is derived from its subject, because a second grant of one ID fails. Unlike a lock
// key, it takes no revision and appears in no listing, watch or export. Its ID is among those that an admin may use in a full store.

import { createHash } from "node:crypto";
import type { Client } from "../../client/client.ts";
import type { HeldLease } from "../../client/locks/held-lease.ts";
import { hasCode } from "../../core/base/errors.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import { RESERVATION_LEASES } from "../../core/kv/stop-reservation.ts";
import { ticks } from "../../system/io/system-timers.ts";
import type { Run } from "../shared/program/command.ts";
import { print } from "../shared/program/output.ts";
import { timeLimitOf } from "../shared/session/session.ts";

/** How long a crashed command blocks the next one. */
const TTL_MS = 5_000;
const WAIT_MS = 30_000;
const POLL_MS = 100;
const RELEASE_MS = 1_000;

/** Throws a ProgramError if the lock may have expired. Call it before each step that must not run late. */
export type LockCheck = () => void;

/**
 * Runs `use` once no other command is changing `subject`, such as "the cluster key". An outage can outlast the lock, so `use`
 * starts again once if a check fails. It must be safe to repeat, whatever other commands have done meanwhile.
 */
export function withCommandLock<T>(
  run: Run,
  client: Client,
  subject: string,
  use: (checkLock: LockCheck) => Promise<T>,
): Promise<T> {
  const attempt = () => whileLocked(run, client, subject, use);
  return attempt().catch((error: unknown) => (isLockLost(error) ? attempt() : Promise.reject(error)));
}

async function whileLocked<T>(
  run: Run,
  client: Client,
  subject: string,
  use: (checkLock: LockCheck) => Promise<T>,
): Promise<T> {
  const lease = await acquire(run, client, subject);
  try {
    return await use(() => {
      if (lease?.isHeld !== false) return;
      const message = `this command stopped because its lock expired, and another may have changed ${subject}: repeat it`;
      throw new ProgramError(message, { reason: "negative", code: "lock_lost" });
    });
  } finally {
    // After it has expired, the ID may belong to another command. A lease that cannot be revoked expires.
    const isHeld = lease?.isHeld;
    lease?.stop();
    if (isHeld) await client.revokeLease(lease.leaseId, { timeoutMs: RELEASE_MS }).catch(() => undefined);
  }
}

export function isLockLost(error: unknown): boolean {
  return error instanceof ProgramError && error.code === "lock_lost";
}

/**
 * Undefined if the disks are too full for a lease, because the command may be the repair. Also undefined for a caller
 * that may not have one, and so can change nothing.
 */
async function acquire(run: Run, client: Client, subject: string): Promise<HeldLease | undefined> {
  let hash = createHash("sha256").update(subject).digest();
  let isWaiting = false;
  const obstacle = `another kvadm command is changing ${subject}`;
  for await (const _ of ticks({ everyMs: POLL_MS, forMs: timeLimitOf(run) ?? WAIT_MS })) {
    try {
      for (; ; hash = createHash("sha256").update(hash).digest()) {
        const leaseId = RESERVATION_LEASES.first + hash.readUInt32BE();
        const { lease } = await client.lease(leaseId);
        if (lease === undefined) return await grant(client, leaseId);
        // A user may choose any lease ID. That must not block an admin, so all commands move on to the same next one.
        if (lease.owner === undefined && lease.ttlMs === TTL_MS) break;
      }
    } catch (error) {
      if (hasCode(error, "forbidden") || hasCode(error, "no_space")) return undefined;
      if (!hasCode(error, "lease_exists") && !hasCode(error, "lease_not_found")) throw error;
    }
    if (!isWaiting) print(run, { note: `kvadm: waiting: ${obstacle}\n` });
    isWaiting = true;
  }
  const message = `${obstacle}, so nothing was changed: repeat this one when it has finished`;
  throw new ProgramError(message, { reason: "notApplied", code: "timeout" });
}

async function grant(client: Client, leaseId: number): Promise<HeldLease> {
  const sentMs = performance.now();
  await client.grantLease({ leaseId, ttlMs: TTL_MS });
  const lease = await client.holdLease(leaseId);
  // After a pause, the lease that was just renewed may be another command's.
  if (performance.now() - sentMs >= TTL_MS) lease.lose("may have expired");
  return lease;
}
