import { failure, KvdError } from "../../core/base/errors.ts";
import type { Clock, Timer, Timers } from "../../core/base/seams.ts";
import { SuspensionClock } from "../../core/base/suspension-clock.ts";

/**
 * The fraction of the TTL for which a lease is trusted after sending a keep-alive. The clock rates of two machines
 * differ by less than 1 %, and the rest is a margin.
 */
const RELIABLE_SHARE = 0.98;
const KEEP_ALIVES_PER_TTL = 3;
/** Paces the retries after a failed keep-alive. */
const RETRIES_PER_TTL = 20;
/** Caps the timeout of a keep-alive, which would otherwise grow with the TTL. */
const KEEP_ALIVE_MS_MAX = 60_000;
const RETRY_MS_MAX = 10_000;
/** Timers do not run while the machine is suspended, so the deadline is also checked this often. */
const CHECK_MS = 1_000;

export interface LeaseRenewal {
  readonly leaseId: number;
  readonly ttlMs: number;
  /** Sends one keep-alive. Rejects with a KvdError. */
  readonly keepAlive: (timeoutMs: number) => Promise<{ readonly ttlMs: number }>;
  readonly clock: Clock;
  readonly timers: Timers;
}

/**
 * A lease that is kept alive. It is considered lost when the cluster reports it gone, or when keep-alives have gone
 * unacknowledged long enough for it to expire. The client always detects expiry before the cluster does. Loss is
 * permanent.
 */
export class HeldLease {
  readonly leaseId: number;
  readonly #lease: LeaseRenewal;
  readonly #lost = new AbortController();
  #reliableUntilMs: number;
  #renewal: Timer | undefined;
  #deadline: Timer;
  #phase: "renewing" | "abandoned" | "stopped" = "renewing";

  /** `sentMs` is when the last confirmed keep-alive was sent. */
  constructor(lease: LeaseRenewal, sentMs: number) {
    this.leaseId = lease.leaseId;
    // The lease also expires while this machine is suspended.
    this.#lease = { ...lease, clock: new SuspensionClock(lease.clock) };
    this.#reliableUntilMs = sentMs + lease.ttlMs * RELIABLE_SHARE;
    this.#renewAfter(Math.max(0, sentMs + lease.ttlMs / KEEP_ALIVES_PER_TTL - lease.clock.nowMs()));
    this.#deadline = this.#awaitDeadline();
  }

  /** Aborted with a KvdError once the lease is lost; never after `stop`. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** Whether the lease is currently guaranteed to be valid. */
  get isHeld(): boolean {
    // After a process pause, this may run before the timers fire.
    return this.#checkDeadline() && this.#phase === "renewing";
  }

  /** Guaranteed remaining lifetime without another keep-alive, in ms; 0 once the lease is lost. */
  get heldForMs(): number {
    return this.isHeld ? this.#reliableUntilMs - this.#lease.clock.nowMs() : 0;
  }

  /** Stops the keep-alives and lets the lease expire. Idempotent. */
  stop(): void {
    this.#phase = "stopped";
    this.#renewal?.cancel();
    this.#deadline.cancel();
  }

  /**
   * Internal: stops the keep-alives because the client is closing. `lost` fires just before the lease can expire,
   * but does not keep the process alive: an application that is shutting down sees no event, and one that keeps
   * running is notified in time.
   */
  abandon(): void {
    if (this.#phase !== "renewing") return;
    this.#phase = "abandoned";
    this.#renewal?.cancel();
    this.#deadline.unref?.();
  }

  /** Internal: marks the lease as lost. `how` completes a message that starts with "lease 7". */
  lose(how: string): void {
    this.#lose(new KvdError(failure("lease_not_found", "not_applied", `lease ${this.leaseId} ${how}`)));
  }

  /** Checks immediately whether the lease still exists. */
  renewNow(): void {
    if (this.isHeld) this.#renewAfter(0);
  }

  #renewAfter(delayMs: number): void {
    this.#renewal?.cancel();
    this.#renewal = this.#lease.timers.after(delayMs, () => this.#renew());
  }

  #awaitDeadline(): Timer {
    const leftMs = Math.max(1, this.#reliableUntilMs - this.#lease.clock.nowMs());
    const timer = this.#lease.timers.after(Math.min(leftMs, CHECK_MS), () => {
      if (this.#checkDeadline()) this.#deadline = this.#awaitDeadline();
    });
    if (this.#phase === "abandoned") timer.unref?.();
    return timer;
  }

  /** Marks the lease as lost if it may have expired. Returns whether it can still be lost later. */
  #checkDeadline(): boolean {
    if (this.#phase === "stopped") return false;
    if (this.#lease.clock.nowMs() >= this.#reliableUntilMs)
      this.lose(
        this.#phase === "abandoned"
          ? "is no longer renewed, because its client was closed"
          : "was not renewed in time; it may have ended",
      );
    return !this.#lost.signal.aborted;
  }

  #renew(): void {
    const { clock, ttlMs, keepAlive } = this.#lease;
    const sentMs = clock.nowMs();
    keepAlive(Math.max(1, Math.min(this.#reliableUntilMs - sentMs, KEEP_ALIVE_MS_MAX))).then(
      (renewed) => {
        if (renewed.ttlMs !== ttlMs) this.lose("has ended, and its id was reused");
        if (!this.isHeld) return;
        this.#reliableUntilMs = sentMs + ttlMs * RELIABLE_SHARE;
        this.#deadline.cancel();
        this.#deadline = this.#awaitDeadline();
        this.#renewAfter(Math.max(0, sentMs + ttlMs / KEEP_ALIVES_PER_TTL - clock.nowMs()));
      },
      (error: unknown) => {
        if (!this.isHeld) return;
        if (error instanceof KvdError && error.failure.code === "lease_not_found") this.#lose(error);
        else this.#renewAfter(Math.min(ttlMs / RETRIES_PER_TTL, RETRY_MS_MAX));
      },
    );
  }

  #lose(reason: KvdError): void {
    if (this.#phase === "stopped" || this.#lost.signal.aborted) return;
    this.#renewal?.cancel();
    this.#deadline.cancel();
    this.#lost.abort(reason);
  }
}
