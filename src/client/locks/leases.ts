import { failure, KvdError } from "../../core/base/errors.ts";
import type { Slot } from "../../core/base/ids.ts";
import { LEASES_PAGE_MAX } from "../../core/base/limits.ts";
import type { Clock, Timers } from "../../core/base/seams.ts";
import { leaseOwner, mayRead, type Rights } from "../../core/kv/access/rights.ts";
import { wideIdOf } from "../../core/kv/lease-id.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import { answeredAs, consistencyOf, readTarget } from "../arguments/freshness.ts";
import { refuseUnfit, wholeNumber } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import type { Caller } from "../calls/caller.ts";
import { expectBody } from "../calls/exchange.ts";
import type { ChangeOptions, GrantOptions, LeasesOptions, ReadOptions } from "../options.ts";
import type { GrantReply, KeepAliveReply, LeaseReply, LeasesPage, RevokeReply } from "../replies.ts";
import { HeldLease } from "./held-lease.ts";

export interface LeaseSource {
  readonly caller: Caller;
  readonly restoreListeners: Set<() => void>;
  /** The highest applied slot that this client has seen. */
  readonly token: () => Slot;
  /** Undefined for an unrestricted client. */
  readonly rights: Rights | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
}

interface Page {
  readonly from: number;
  readonly limit: number;
  readonly keysMax?: number;
}

/** The leases of the cluster, and those that this client keeps alive. */
export class Leases {
  readonly #source: LeaseSource;
  #held: HeldLease[] = [];

  constructor(source: LeaseSource) {
    this.#source = source;
  }

  grant(options: GrantOptions): Promise<GrantReply> {
    return this.#source.caller.change(() => {
      const { ttlMs, leaseId = 0 } = options;
      return { kind: "lease-grant", leaseId, ttlMs, ...wideIdOf(options) };
    }, options);
  }

  keepAlive(leaseId: number, options: ChangeOptions): Promise<KeepAliveReply> {
    return this.#source.caller.change(() => ({ kind: "lease-keep-alive", leaseId }), options);
  }

  revoke(leaseId: number, options: ChangeOptions): Promise<RevokeReply> {
    return this.#source.caller.change(() => ({ kind: "lease-revoke", leaseId }), options);
  }

  /** Waits for one keep-alive, then keeps the lease alive until it is stopped. */
  async keep(leaseId: number): Promise<HeldLease> {
    const sentMs = this.#source.clock.nowMs();
    const { ttlMs } = await this.keepAlive(leaseId, {});
    return this.hold({ leaseId, ttlMs }, sentMs);
  }

  /** Keeps a lease alive that was last confirmed by a request sent at `sentMs`. */
  hold({ leaseId, ttlMs }: { readonly leaseId: number; readonly ttlMs: number }, sentMs: number): HeldLease {
    const keepAlive = async (timeoutMs: number): Promise<void> => {
      await this.keepAlive(leaseId, { timeoutMs });
    };
    const { clock, timers } = this.#source;
    const held = new HeldLease({ leaseId, ttlMs, keepAlive, clock, timers }, sentMs);
    this.#held = [...this.#held.filter((other) => other.isHeld), held];
    this.#source.restoreListeners.add(this.#onRestored);
    return held;
  }

  /** A restored cluster lacks the leases that were granted after its backup. */
  readonly #onRestored = (): void => {
    for (const held of this.#held) held.renewNow();
  };

  /** Stops all keep-alives. */
  stopAll(): void {
    for (const held of this.#held) held.stop();
    this.#held = [];
    this.#source.restoreListeners.delete(this.#onRestored);
  }

  /** One page of all leases. Forbidden for a principal that may read only some keys. */
  async page(options: LeasesOptions): Promise<LeasesPage> {
    refuseUnfit("option", options, READ_NAMES.leases);
    const { rights } = this.#source;
    if (rights && leaseOwner(rights, true) !== undefined) {
      const message = `principal ${rights.id} is restricted to some keys, and cannot list all leases`;
      throw new KvdError(failure("forbidden", "not_applied", message));
    }
    return this.#page(options, {
      from: wholeNumber(options.from ?? 0, "from"),
      limit: options.limit ?? LEASES_PAGE_MAX,
      keysMax: options.keys ? LEASES_PAGE_MAX : 0,
    });
  }

  async one(leaseId: number, options: ReadOptions): Promise<LeaseReply> {
    const page = await this.#page(options, {
      from: wholeNumber(leaseId, "a lease's id"),
      limit: 1,
      keysMax: LEASES_PAGE_MAX,
    });
    const { leases, more, ...answered } = page;
    const found = leases.find(({ id }) => id === leaseId);
    const { rights } = this.#source;
    if (found === undefined || rights === undefined) return { ...answered, lease: found };
    const owner = leaseOwner(rights, false);
    if (owner !== undefined && found.owner !== owner) return { ...answered, lease: undefined };
    return { ...answered, lease: { ...found, keys: found.keys.filter((key) => mayRead(rights, key)) } };
  }

  async #page(options: ReadOptions, { from, limit, keysMax = 0 }: Page): Promise<LeasesPage> {
    const { caller, token } = this.#source;
    const consistency = consistencyOf(options, READ_NAMES.leases);
    const request = (id: number, timeoutMs: number): Request => {
      return { kind: "leases", id, timeoutMs, from, limit, keysMax, consistency: consistency(token()) };
    };
    const reply = await caller.ask(readTarget(options), request, options);
    const { leases, more } = expectBody(reply, "leases");
    return { leases, more, ...answeredAs(reply, options) };
  }
}
