// Requests with the same lease share one queue entry, and may run in any order on different nodes: a request that its client has
// abandoned can resume after the retry. Three rules keep it from undoing what the retry achieved.
//
// 1. A request that finds the entry rewrites it, and an entry is removed only by its last writer.
// 2. A request does not write once its caller is known to have given up.
// 3. That news can be late. So a request that did not create the entry removes it only while an older contender exists. Until
//    then, no request can have reported the lock as acquired.

import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { DEFAULT_TIMEOUT_MS } from "../../core/base/limits.ts";
import type { Clock } from "../../core/base/seams.ts";
import { Deadline } from "../arguments/deadline.ts";
import { bytesOf } from "../arguments/key-bytes.ts";
import type { ClaimOptions, RequestOptions, WriteOptions } from "../options.ts";
import type { Claim } from "../replies.ts";
import { contenderKey, inOrder } from "./contenders.ts";
import {
  type LockQueue,
  type NewContender,
  type QueueEntry,
  type QueueRequests,
  waitingFor,
} from "./lock-queue.ts";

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
  readonly remove: (key: Uint8Array, options: WriteOptions) => Promise<unknown>;
}

/** A key in the queue: created at `token`, last changed at `revision`. */
export interface QueuePosition {
  readonly token: number;
  readonly revision: number;
}

/**
 * Queues for a lock with a lease that the caller keeps alive. Returns undefined if it is still taken after `waitMs`.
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
    const check = (): void => deadline.check(waitingFor(name));
    check();
    // A write is not aborted, so that the queue entry is known and can be removed below.
    const entry = { key, value: bytesOf(options.value ?? ""), leaseId, check };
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
    const leave = () => leaveQueue({ name, key, ...position }, requests).catch(() => undefined);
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

/** Removes the entry, unless another request may rely on it. Returns a revision at which it holds the lock, if it stays for that reason. */
async function leaveQueue(
  { name, key, token, revision }: QueuePosition & Pick<QueueEntry, "name" | "key">,
  requests: ClaimRequests,
): Promise<number | undefined> {
  const timing = { timeoutMs: LEAVE_MS };
  const unchanged = { ...timing, ifRevision: revision };
  if (token === revision) return void (await requests.remove(key, unchanged));
  for (;;) {
    const contenders = await requests.contenders(name, { ...timing, keysOnly: true });
    const [holder] = inOrder(contenders.found);
    if (holder === undefined || holder.token > token) return undefined;
    if (holder.token === token) return contenders.heldAt;
    try {
      return void (await requests.remove(key, { ...unchanged, fence: holder.fence }));
    } catch (error) {
      if (!hasCode(error, "fenced")) throw error;
    }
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
