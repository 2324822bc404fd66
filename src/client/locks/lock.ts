import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { fenceUntil } from "../arguments/fence.ts";
import type { Bytes, Fence } from "../options.ts";
import type { HeldLease } from "./held-lease.ts";

/** The key and lease behind a lock. */
export interface AcquiredKey {
  readonly name: Bytes;
  readonly key: Uint8Array;
  readonly token: number;
  readonly held: HeldLease;
  /** Whether the key was deleted; false when `signal` ended the wait. */
  readonly whenDeleted: (signal: AbortSignal) => Promise<boolean>;
  /** Revokes the lease, which deletes the key. */
  readonly revoke: () => Promise<unknown>;
}

/**
 * An acquired lock. It is lost when its lease may have expired or its key is deleted; the next holder gets a
 * greater token. Pass `fence` with protected writes: the cluster refuses them once the lock is lost, even
 * before the holder knows.
 */
export class Lock {
  readonly name: Bytes;
  readonly key: Uint8Array;
  /** Greater than the token of every earlier holder. */
  readonly token: number;
  readonly leaseId: number;
  readonly #acquired: AcquiredKey;
  readonly #lost = new AbortController();
  readonly #stop = new AbortController();
  #isReleased = false;

  constructor(acquired: AcquiredKey) {
    this.name = acquired.name;
    this.key = acquired.key;
    this.token = acquired.token;
    this.leaseId = acquired.held.leaseId;
    this.#acquired = acquired;
    const { lost } = acquired.held;
    if (lost.aborted) this.#lose(lost.reason);
    lost.addEventListener("abort", () => this.#lose(lost.reason), { once: true });
    void this.#watchKey();
  }

  /** Aborted with a KvdError once the lock is lost; never after `release`. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** Whether the lock is currently guaranteed to be held, according to the local clock. */
  get isHeld(): boolean {
    return !this.#isReleased && this.#acquired.held.isHeld && !this.#lost.signal.aborted;
  }

  /** How long the lock is guaranteed without contacting the cluster, in ms; 0 once it is lost. */
  get heldForMs(): number {
    return this.isHeld ? this.#acquired.held.heldForMs : 0;
  }

  /** Makes a write conditional on holding this lock. */
  get fence(): Fence {
    return fenceUntil({ key: this.key, token: this.token }, this.lost);
  }

  /**
   * Releases the lock. Rejects with a KvdError if that is not confirmed; the lock then expires with its
   * lease. Idempotent.
   */
  async release(): Promise<void> {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.#stop.abort();
    this.#acquired.held.stop();
    try {
      await this.#acquired.revoke();
    } catch (error) {
      if (!hasCode(error, "lease_not_found")) throw error;
    }
  }

  /** Never rejects, because that would hide the result of the block. A lock that cannot be released expires with its lease. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.release().catch(() => undefined);
  }

  /** Detects a deleted key or a revoked lease without waiting for the next keep-alive. */
  async #watchKey(): Promise<void> {
    try {
      if (!(await this.#acquired.whenDeleted(this.#stop.signal))) return;
    } catch (error) {
      // E.g. after a permission change. A deletion could now be missed, while the keep-alives still succeed. If the
      // client was closed instead, the lease reports the loss when it is due.
      if (this.#acquired.held.isHeld) this.#lose(error);
      return;
    }
    const message = `the key of the lock with token ${this.token} is gone: its lease expired or was revoked, or the key was deleted or overwritten`;
    this.#lose(new KvdError(failure("lease_not_found", "not_applied", message)));
  }

  #lose(reason: unknown): void {
    if (this.#isReleased || this.#lost.signal.aborted) return;
    this.#stop.abort();
    this.#acquired.held.stop();
    this.#lost.abort(reason);
  }
}
