import { KvdError } from "../../core/base/errors.ts";
import { pause } from "../../core/calls/pause.ts";
import { Deadline } from "../arguments/deadline.ts";
import { bytesOf } from "../arguments/key-bytes.ts";
import { wholeNumber } from "../arguments/misuse.ts";
import type { Bytes, ClaimOptions, LockOptions, ReadOptions, RequestOptions } from "../options.ts";
import type { Claim, LockReply } from "../replies.ts";
import { type ClaimRequests, claimPlace, LEAVE_MS, type QueuePosition } from "./claims.ts";
import { contenderKey, inOrder, lockName } from "./contenders.ts";
import type { HeldLease } from "./held-lease.ts";
import { Lock } from "./lock.ts";
import { LockQueue, type QueueEntry, waitingFor } from "./lock-queue.ts";

const TTL_MS = 15_000;
const REJOIN_MS = 500;

/** The furthest that a waiter has come in any attempt. */
type Progress = "none" | "granted" | "queued";

/** The requests used to implement locks. All reject with a KvdError. */
export interface LockRequests extends ClaimRequests {
  readonly isClosed: () => boolean;
  /** Grants a lease and keeps it alive. */
  readonly holdNew: (ttlMs: number, options: RequestOptions) => Promise<HeldLease>;
  readonly revoke: (leaseId: number, options: RequestOptions) => Promise<unknown>;
}

/** A queue entry whose lease this process keeps alive. */
interface OwnEntry extends QueueEntry {
  readonly lease: HeldLease;
}

/** Implements locks as queues of keys attached to leases. */
export class Locks {
  readonly #requests: LockRequests;
  readonly #queue: LockQueue;

  constructor(requests: LockRequests) {
    this.#requests = requests;
    this.#queue = new LockQueue(requests);
  }

  /** Waits for the lock, also through outages. Rejects on timeout or abort, or if the first request fails. */
  async lock(name: Bytes, options: LockOptions = {}): Promise<Lock> {
    const bytes = lockName(name);
    const deadline = new Deadline(options, this.#requests);
    let progress: Progress = "none";
    const join: LockRequests["enqueueIfFree"] = async (_, ...put) => {
      if (progress === "none") progress = "granted";
      const position = await this.#requests.enqueue(...put);
      progress = "queued";
      return position;
    };
    try {
      for (;;) {
        const place = await this.#enter(bytes, options, deadline, join).catch(async (error: unknown) => {
          if (deadline.signal.aborted || this.#requests.isClosed() || !canRejoin(error, progress))
            throw error;
          await pause(this.#requests.timers, REJOIN_MS, deadline.signal);
          return undefined;
        });
        if (place === undefined) continue;
        const standing = await this.#queue.wait(place, deadline);
        // The lease can expire during an outage, even while the queue is being read. Rejoin with a new one.
        if (standing.kind !== "mine") continue;
        if (place.lease.isHeld) return this.#lockAt(name, place, standing.revision);
        await place.leave();
      }
    } finally {
      deadline.end();
    }
  }

  /** Takes the lock if it is free; otherwise returns undefined. */
  async tryLock(name: Bytes, options: LockOptions = {}): Promise<Lock | undefined> {
    const bytes = lockName(name);
    const deadline = new Deadline(options, this.#requests);
    try {
      const place = await this.#enter(bytes, options, deadline, this.#requests.enqueueIfFree);
      if (place === undefined) return undefined;
      const standing = await this.#queue.wait(place, deadline, AbortSignal.abort());
      return standing.kind === "mine" ? this.#lockAt(name, place, standing.revision) : undefined;
    } finally {
      deadline.end();
    }
  }

  /** Takes the lock with a lease that the caller keeps alive. Returns undefined if it is not acquired. */
  claim(name: Bytes, leaseId: number, options: ClaimOptions): Promise<Claim | undefined> {
    const wanted = { name: lockName(name), leaseId: wholeNumber(leaseId, "a lease's id") };
    return claimPlace(wanted, options, this.#queue, this.#requests);
  }

  /** Returns the holder and the number of waiters. */
  async holder(name: Bytes, options: ReadOptions): Promise<LockReply> {
    const { found, heldAt } = await this.#requests.contenders(lockName(name), options);
    const [holder, ...waiters] = inOrder(found);
    return { holder, waiters: waiters.length, revision: heldAt };
  }

  /** Joins the queue. On failure, anything left in the queue expires with its lease. */
  async #enter(
    name: Uint8Array,
    options: LockOptions,
    deadline: Deadline,
    join: LockRequests["enqueueIfFree"],
  ): Promise<OwnEntry | undefined> {
    deadline.check(waitingFor(name));
    try {
      return await this.#enqueue(name, options, deadline, join);
    } catch (error) {
      deadline.check(waitingFor(name));
      throw notEntered(error);
    }
  }

  async #enqueue(
    name: Uint8Array,
    options: LockOptions,
    deadline: Deadline,
    join: LockRequests["enqueueIfFree"],
  ): Promise<OwnEntry | undefined> {
    const value = bytesOf(options.value ?? "");
    const lease = await this.#requests.holdNew(options.ttlMs ?? TTL_MS, deadline.request);
    const { leaseId } = lease;
    const key = contenderKey(name, leaseId);
    const leave = () => this.#leave(lease);
    const check = (): void => deadline.check(waitingFor(name));
    let position: QueuePosition | undefined;
    try {
      position = await join(name, { key, value, leaseId, check }, deadline.request);
      return position && { name, key, token: position.token, lease, leave };
    } finally {
      if (position === undefined) await leave();
    }
  }

  /** `revision` is a revision at which this contender held the lock. */
  #lockAt(name: Bytes, { key, token, lease }: OwnEntry, revision: number): Lock {
    const { whenDeleted, revoke } = this.#requests;
    return new Lock({
      name,
      key,
      token,
      held: lease,
      whenDeleted: (signal) => whenDeleted(key, revision + 1, signal),
      revoke: () => revoke(lease.leaseId, {}),
    });
  }

  async #leave(held: HeldLease): Promise<undefined> {
    held.stop();
    await this.#requests.revoke(held.leaseId, { timeoutMs: LEAVE_MS }).catch(() => undefined);
  }
}

/** A wrong address or a full store is reported at the start. Later failures are outages, which a waiter outlasts. */
function canRejoin(error: unknown, progress: Progress): boolean {
  if (progress === "none" || !(error instanceof KvdError)) return false;
  const { code, retryable } = error.failure;
  return code === "no_space"
    ? progress === "queued"
    : retryable || code === "lease_not_found" || code === "expired";
}

/** A failed request never gives the caller the lock, so the error needs no unknown outcome or request id. */
function notEntered(error: unknown): unknown {
  return error instanceof KvdError ? new KvdError({ ...error.failure, outcome: "not_applied" }) : error;
}
