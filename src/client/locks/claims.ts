import { failure, KvdError } from "../../core/base/errors.ts";
import { DEFAULT_TIMEOUT_MS } from "../../core/base/limits.ts";
import type { Clock } from "../../core/base/seams.ts";
import { Deadline } from "../arguments/deadline.ts";
import { bytesOf } from "../arguments/key-bytes.ts";
import type { ClaimOptions, RequestOptions } from "../options.ts";
import type { Claim } from "../replies.ts";
import { contenderKey } from "./contenders.ts";
import { type LockQueue, type NewContender, type QueueRequests, waitingFor } from "./lock-queue.ts";

/** The timeout for leaving the queue after the caller's own timeout has passed. */
export const LEAVE_MS = 2_000;

export interface ClaimRequests extends QueueRequests {
  readonly clock: Clock;
  /** Creates the key, or reuses the lease's existing key. */
  readonly enqueue: (entry: NewContender, options: RequestOptions) => Promise<QueuePosition>;
  /** Joins the queue of a free lock. Returns undefined if another contender holds the lock or waits for it. */
  readonly enqueueIfFree: (
    name: Uint8Array,
    entry: NewContender,
    options: RequestOptions,
  ) => Promise<QueuePosition | undefined>;
  /** Deletes the key if it was last modified at this revision. */
  readonly leave: (key: Uint8Array, revision: number, options: RequestOptions) => Promise<unknown>;
}

/** A key in the queue: created at `token`, last changed at `revision`. */
export interface QueuePosition {
  readonly token: number;
  readonly revision: number;
}

/**
 * Queues for a lock with a lease that the caller keeps alive. A second call with the same lease takes over the queue
 * entry, which the first call can then no longer remove. Returns undefined if the lock is still taken after `waitMs`.
 * Rejects with `lease_not_found` if the entry is lost. An error with outcome `unknown` may leave an orphaned entry,
 * which expires with the lease.
 */
export async function claimPlace(
  wanted: { readonly name: Uint8Array; readonly leaseId: number },
  options: ClaimOptions,
  queue: LockQueue,
  requests: ClaimRequests,
): Promise<Claim | undefined> {
  const { name, leaseId } = wanted;
  const { waitMs = 0, timeoutMs = DEFAULT_TIMEOUT_MS } = options;
  const deadline = new Deadline({ ...options, timeoutMs: waitMs + timeoutMs }, requests);
  const key = contenderKey(name, leaseId);
  const ended = new AbortController();
  const lost = new AbortController();
  try {
    deadline.check(waitingFor(name));
    // Ignore the abort signal here, so that the queue entry is known and can be removed below.
    const entry = { key, value: bytesOf(options.value ?? ""), leaseId };
    const position = await (waitMs > 0
      ? requests.enqueue(entry, { timeoutMs })
      : requests.enqueueIfFree(name, entry, { timeoutMs }));
    if (position === undefined) return undefined;
    const { token, revision } = position;
    if (waitMs > 0) void whenLost(requests.whenDeleted(key, revision + 1, ended.signal), lost);
    const lease = {
      lost: lost.signal,
      get isHeld() {
        return !lost.signal.aborted;
      },
    };
    const leave = () => requests.leave(key, revision, { timeoutMs: LEAVE_MS }).catch(() => undefined);
    const over = new AbortController();
    const timer = requests.timers.after(waitMs, () => over.abort());
    if (waitMs === 0) over.abort();
    const standing = await queue
      .wait({ name, key, token, lease, leave }, deadline, over.signal)
      .finally(() => timer.cancel());
    if (standing.kind === "lost") throw lostPlace(leaseId);
    if (standing.kind !== "mine") return undefined;
    return { key, token, leaseId, fence: { key, token }, revision: standing.revision };
  } finally {
    ended.abort();
    deadline.end();
  }
}

/** Ends a long wait as soon as the waiter's own key is deleted. */
async function whenLost(deleted: Promise<boolean>, lost: AbortController): Promise<void> {
  try {
    if (await deleted) lost.abort();
  } catch {
    // The watch failed. The next read of the queue shows whether the key exists.
  }
}

function lostPlace(leaseId: number): KvdError {
  const message = `lease ${leaseId} has lost its place in the queue: the lease has ended, or its key was deleted`;
  return new KvdError(failure("lease_not_found", "not_applied", message));
}
