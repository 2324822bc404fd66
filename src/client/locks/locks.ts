import { equalBytes } from "../../core/base/bytes.ts";
import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { DEFAULT_TIMEOUT_MS } from "../../core/base/limits.ts";
import { LockQueue } from "../../core/calls/lock-queue.ts";
import { pauseBeforeRetry } from "../../core/calls/pause.ts";
import { lockKey, queueKeys } from "../../core/kv/lock-key.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import { Deadline } from "../arguments/deadline.ts";
import { bytesOf } from "../arguments/key-bytes.ts";
import { misuse, wholeNumber } from "../arguments/misuse.ts";
import type {
  Bytes,
  ClaimOptions,
  LockOptions,
  ObserveOptions,
  ReadOptions,
  RequestOptions,
} from "../options.ts";
import type { Claim, Holder, LockReply } from "../replies.ts";
import type { HeldLease } from "./held-lease.ts";
import { Lock } from "./lock.ts";
import { LEAVE_MS, type LockSource, type QueueOptions, queueStore } from "./queue-store.ts";

const TTL_MS = 15_000;
const REJOIN_MS = 500;

/** What the attempts of one call share. */
interface Attempts {
  readonly deadline: Deadline;
  readonly waitEnded?: AbortSignal;
  /** The furthest that any of them has come. */
  progress: "none" | "granted" | "queued";
}

/** The locks and elections of a client. */
export class Locks {
  readonly #source: LockSource;

  constructor(source: LockSource) {
    this.#source = source;
  }

  /** The queue of a lock, whose writes outlast `options.signal`. */
  queue(name: Bytes, options: ReadOptions): LockQueue {
    const { timeoutMs = this.#source.caller.timeoutMs } = options;
    return this.#queue(name, { reading: () => options, writing: () => ({ timeoutMs }) });
  }

  /** Waits for the lock, also through outages. Rejects on timeout or abort, or if the first request fails. */
  async lock(name: Bytes, options: LockOptions): Promise<Lock> {
    const { caller, leases } = this.#source;
    const attempts: Attempts = { deadline: new Deadline(options, caller), progress: "none" };
    try {
      for (;;) {
        try {
          const lock = await this.#attempt(name, options, attempts);
          if (lock !== undefined) return lock;
        } catch (error) {
          if (attempts.deadline.signal.aborted || leases.isClosed || !canRejoin(error, attempts.progress))
            throw error;
          await pauseBeforeRetry(caller.timers, REJOIN_MS, attempts.deadline.signal);
        }
      }
    } finally {
      attempts.deadline.end();
    }
  }

  /** Takes the lock if it is free; otherwise returns undefined. */
  tryLock(name: Bytes, options: LockOptions): Promise<Lock | undefined> {
    const deadline = new Deadline(options, this.#source.caller);
    return this.#attempt(name, options, {
      deadline,
      progress: "none",
      waitEnded: AbortSignal.abort(),
    }).finally(() => deadline.end());
  }

  /** Takes the lock with a lease that the caller keeps alive. Returns undefined if it is still taken after `waitMs`. */
  async claim(name: Bytes, leaseId: number, options: ClaimOptions): Promise<Claim | undefined> {
    const { caller, leases } = this.#source;
    const { waitMs = 0, timeoutMs = DEFAULT_TIMEOUT_MS } = options;
    const key = lockKey(lockName(name), wholeNumber(leaseId, "a lease's id"));
    const deadline = new Deadline({ ...options, timeoutMs: waitMs + timeoutMs }, caller);
    const wait = new Deadline({ timeoutMs: waitMs }, caller);
    const queue = this.#queue(name, { reading: () => deadline.request, writing: () => ({ timeoutMs }) });
    try {
      const waitEnded = waitMs === 0 ? AbortSignal.abort() : wait.signal;
      const value = bytesOf(options.value ?? "");
      const acquired = await queue.acquire({ key, leaseId, value, signal: deadline.signal, waitEnded });
      if (acquired) return { leaseId, ...acquired, fence: { key, token: acquired.token } };
      // An attempt without a wait has not used the lease.
      if (waitMs > 0 || (await leases.exists(leaseId, deadline.request))) return undefined;
      throw new KvdError(
        failure("lease_not_found", "not_applied", `there is no lease ${leaseId}, or it has expired`),
      );
    } catch (error) {
      if (!(error instanceof KvdError && error.failure.outcome === "unknown"))
        deadline.check(waitingFor(name));
      throw error;
    } finally {
      for (const one of [deadline, wait]) one.end();
    }
  }

  /** Returns the holder and the waiters. */
  async holder(name: Bytes, options: ReadOptions): Promise<LockReply> {
    const { entries, revision } = await this.queue(name, options).entries();
    const waiting = entries.slice(1).map(({ key, record: { leaseId, value } }) => ({ key, leaseId, value }));
    return { holder: entries[0] && holderOf(entries[0]), waiters: waiting.length, waiting, revision };
  }

  /** Yields the holder, then every change; undefined while the lock is free. Throws if the cluster is unreachable at first. */
  observe(name: Bytes, { signal, ...watching }: ObserveOptions): AsyncGenerator<Holder | undefined> {
    const until = signal ? { signal } : {};
    const queue = this.#queue(name, { reading: () => until, writing: () => until, watching });
    return distinct(queue.holders(signal ?? new AbortController().signal, false));
  }

  /** Queues with a new lease, which is revoked unless it gets the lock. Returns undefined also if that lease is lost. */
  async #attempt(name: Bytes, options: LockOptions, attempts: Attempts): Promise<Lock | undefined> {
    const { caller, leases } = this.#source;
    const { deadline, waitEnded } = attempts;
    const [bytes, value, ttlMs] = [lockName(name), bytesOf(options.value ?? ""), options.ttlMs ?? TTL_MS];
    let held: HeldLease | undefined;
    let lock: Lock | undefined;
    try {
      deadline.check(waitingFor(name));
      const sentMs = caller.clock.nowMs();
      held = leases.hold(
        await caller.change(() => ({ kind: "lease-grant", leaseId: 0, ttlMs }), deadline.request),
        sentMs,
      );
      if (attempts.progress === "none") attempts.progress = "granted";
      const { leaseId, lost } = held;
      const key = lockKey(bytes, leaseId);
      const signal = AbortSignal.any([deadline.signal, lost]);
      const onQueued = () => Object.assign(attempts, { progress: "queued" });
      const queue = this.#queue(name, { reading: () => deadline.request, writing: () => deadline.request });
      const acquired = await queue.acquire({
        key,
        leaseId,
        value,
        ownsLease: true,
        signal,
        waitEnded,
        onQueued,
      });
      if (acquired === undefined || !held.isHeld) return undefined;
      const whenDeleted = (stop: AbortSignal) => this.queue(name, {}).whenGone(acquired, stop);
      lock = new Lock({
        name,
        key,
        token: acquired.token,
        held,
        whenDeleted,
        revoke: () => this.#revoke(leaseId, {}),
      });
      return lock;
    } catch (error) {
      deadline.check(waitingFor(name));
      const isLost =
        held?.lost.aborted || (attempts.progress === "queued" && hasCode(error, "lease_not_found"));
      if (isLost && !leases.isClosed) return undefined;
      // A failed request never gives the caller the lock, so the error needs no unknown outcome or request id.
      throw error instanceof KvdError ? new KvdError({ ...error.failure, outcome: "not_applied" }) : error;
    } finally {
      if (held !== undefined && lock === undefined) {
        held.stop();
        await this.#revoke(held.leaseId, { timeoutMs: LEAVE_MS }).catch(() => undefined);
      }
    }
  }

  #revoke(leaseId: number, options: RequestOptions): Promise<unknown> {
    return this.#source.caller.change(() => ({ kind: "lease-revoke", leaseId }), options);
  }

  #queue(name: Bytes, options: QueueOptions): LockQueue {
    return new LockQueue(queueKeys(lockName(name)), queueStore(this.#source, options));
  }
}

function lockName(name: Bytes): Uint8Array {
  const bytes = bytesOf(name);
  if (bytes.length === 0) throw misuse("a lock needs a name");
  return bytes;
}

function waitingFor(name: Bytes): string {
  return `waiting for the lock ${new TextDecoder().decode(bytesOf(name))}`;
}

/** A wrong address or a full store is reported at the start. Later failures are outages, which a waiter outlasts. */
function canRejoin(error: unknown, progress: Attempts["progress"]): boolean {
  if (progress === "none" || !(error instanceof KvdError)) return false;
  const { code, retryable } = error.failure;
  return code === "no_space"
    ? progress === "queued"
    : retryable || code === "lease_not_found" || code === "expired";
}

function holderOf({ key, record: { leaseId, createRevision: token, value } }: RangeItem): Holder {
  return { key, leaseId, token, value, fence: { key, token } };
}

/** A rewrite that keeps the value is no change. */
async function* distinct(holders: ReturnType<LockQueue["holders"]>): AsyncGenerator<Holder | undefined> {
  let told: Holder | undefined;
  for await (const { holder } of holders) {
    const now = holder && holderOf(holder);
    if (!now || now.token !== told?.token || !equalBytes(now.value, told.value)) yield now;
    told = now;
  }
}
