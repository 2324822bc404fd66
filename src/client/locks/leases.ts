import { present } from "../../core/base/assert.ts";
import { failure, KvdError } from "../../core/base/errors.ts";
import { LEASES_PAGE_MAX, LEASES_REPLY_MAX } from "../../core/base/limits.ts";
import { withAllKeys } from "../../core/calls/lease-lists.ts";
import type { Question } from "../../core/calls/question.ts";
import { leaseOwner, mayRead, type Rights } from "../../core/kv/access/rights.ts";
import { answeredAs, consistencyOf, readTarget } from "../arguments/freshness.ts";
import { validateOptions, wholeNumber } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import type { Caller } from "../calls/caller.ts";
import type { ChangeOptions, LeasesOptions, ReadOptions } from "../options.ts";
import type { KeepAliveReply, LeaseReply, LeasesPage } from "../replies.ts";
import { HeldLease } from "./held-lease.ts";

/** Lease requests and client-side keep-alives. */
export class Leases {
  readonly #caller: Caller;
  readonly #restoreListeners: Set<() => void>;
  /** Undefined for an unrestricted client. */
  readonly #rights: Rights | undefined;
  /** Includes leases that have ended since the list was last pruned. */
  #held: HeldLease[] = [];
  #heldWhenPruned = 0;
  #isClosed = false;

  constructor(caller: Caller, restoreListeners: Set<() => void>, rights: Rights | undefined) {
    this.#caller = caller;
    this.#restoreListeners = restoreListeners;
    this.#rights = rights;
  }

  keepAlive(leaseId: number, options: ChangeOptions): Promise<KeepAliveReply> {
    return this.#caller.change(() => ({ kind: "lease-keep-alive", leaseId }), options);
  }

  /** Waits for one keep-alive, then keeps the lease alive until it is stopped. */
  async keep(leaseId: number): Promise<HeldLease> {
    const sentMs = this.#caller.clock.nowMs();
    const { ttlMs, revision } = await this.keepAlive(leaseId, {});
    return this.hold({ leaseId, ttlMs }, sentMs, { grantedBefore: revision + 1 });
  }

  /** Keeps a lease alive that was last confirmed by a request sent at `sentMs`. A lock needs no `only`, because it watches its key. */
  hold(
    { leaseId, ttlMs }: { readonly leaseId: number; readonly ttlMs: number },
    sentMs: number,
    only: { readonly grantedBefore?: number } = {},
  ): HeldLease {
    const keepAlive = (timeoutMs: number) =>
      this.#caller.change(() => ({ kind: "lease-keep-alive", leaseId, ...only }), { timeoutMs });
    const { clock, timers } = this.#caller;
    const held = new HeldLease({ leaseId, ttlMs, keepAlive, clock, timers }, sentMs);
    if (this.#held.push(held) > 2 * this.#heldWhenPruned) {
      this.#held = this.#held.filter((other) => other.isHeld);
      this.#heldWhenPruned = this.#held.length;
    }
    this.#restoreListeners.add(this.#onRestored);
    return held;
  }

  /** A restored cluster lacks the leases that were granted after its backup. */
  readonly #onRestored = (): void => {
    for (const held of this.#held) held.renewNow();
  };

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Stops all keep-alives, and lets the leases expire. */
  close(): void {
    this.#isClosed = true;
    for (const held of this.#held) held.abandon();
    this.#held = [];
    this.#restoreListeners.delete(this.#onRestored);
  }

  /** One page of all leases. Forbidden for a principal that may read only some keys. */
  async page(options: LeasesOptions): Promise<LeasesPage> {
    validateOptions("option", options, READ_NAMES.leases);
    const rights = this.#rights;
    if (rights && leaseOwner(rights, true) !== undefined) {
      const message = `principal ${rights.id} is restricted to specific keys and cannot list all leases`;
      throw new KvdError(failure("forbidden", "not_applied", message));
    }
    return this.#page(options, {
      from: wholeNumber(options.from ?? 0, "from"),
      limit: options.limit ?? LEASES_PAGE_MAX,
      keysMax: options.keys ? Math.max(options.limit ?? 0, LEASES_PAGE_MAX) : 0,
    });
  }

  /** The lease with all its keys. */
  async one(leaseId: number, options: ReadOptions): Promise<LeaseReply> {
    let last: LeaseReply | undefined;
    const lease = await withAllKeys(async (keysAfter) => {
      last = await this.#find(leaseId, options, {
        keysMax: LEASES_REPLY_MAX,
        ...(keysAfter && { keysAfter }),
      });
      return last.lease;
    });
    const rights = this.#rights;
    const keys = lease?.keys.filter((key) => !rights || mayRead(rights, key)) ?? [];
    return { ...present(last, "a lease is read once"), lease: lease && { ...lease, keys } };
  }

  async exists(leaseId: number, options: ReadOptions): Promise<boolean> {
    return (await this.#find(leaseId, options, { keysMax: 0 })).lease !== undefined;
  }

  async #find(
    leaseId: number,
    options: ReadOptions,
    keys: Pick<Question<"leases">, "keysMax" | "keysAfter">,
  ): Promise<LeaseReply> {
    const from = wholeNumber(leaseId, "a lease's id");
    const { leases, more: _, ...answered } = await this.#page(options, { from, limit: 1, ...keys });
    const owner = this.#rights && leaseOwner(this.#rights, false);
    const lease = leases.find((one) => one.id === from && (owner === undefined || one.owner === owner));
    return { ...answered, lease };
  }

  async #page(options: ReadOptions, page: Omit<Question<"leases">, "kind">): Promise<LeasesPage> {
    const question = {
      kind: "leases",
      ...page,
      consistency: consistencyOf(options, READ_NAMES.leases),
    } as const;
    const reply = await this.#caller.ask(readTarget(options), question, options);
    return { leases: reply.body.leases, more: reply.body.more, ...answeredAs(reply, options) };
  }
}
