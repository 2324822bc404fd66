import type { Timers } from "../../core/base/seams.ts";
import { throughOutages } from "../../core/calls/outages.ts";
import type { Deadline } from "../arguments/deadline.ts";
import type { ReadOptions } from "../options.ts";
import { type Contender, inOrder } from "./contenders.ts";
import type { HeldLease } from "./held-lease.ts";

/** The contenders for one lock, unordered. A missing one has left, or arrived after `revision`. */
export interface Contenders {
  readonly found: readonly Contender[];
  readonly revision: number;
  /** A revision at which the oldest of them held the lock. */
  readonly heldAt: number;
}

export interface NewContender {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly leaseId: number;
  /** Called before each write. Throws if the caller has given up. */
  readonly check: () => void;
}

export interface QueueRequests {
  readonly timers: Timers;
  /** `keysOnly` omits the values. */
  readonly contenders: (
    name: Uint8Array,
    options: ReadOptions & { readonly keysOnly?: true },
  ) => Promise<Contenders>;
  /** Waits until the key is deleted or loses its lease, at `from` or later; false when `signal` ended the wait. */
  readonly whenDeleted: (key: Uint8Array, from: number, signal: AbortSignal) => Promise<boolean>;
}

/** A contender's entry in a lock's queue. */
export interface QueueEntry {
  readonly name: Uint8Array;
  readonly key: Uint8Array;
  readonly token: number;
  /** Whether the entry is still believed to exist. */
  readonly lease: Pick<HeldLease, "isHeld" | "lost">;
  /**
   * Leaves the queue, so that others need not wait for the lease to expire. Never rejects. If the entry has to stay because
   * it holds the lock, returns a revision at which it did.
   */
  readonly leave: () => Promise<number | undefined>;
}

/** A contender's position in the queue as of `revision`. */
export type Standing =
  | { readonly kind: "mine"; readonly revision: number }
  | { readonly kind: "lost" }
  | { readonly kind: "behind"; readonly key: Uint8Array; readonly revision: number };

/**
 * A queue of keys, each attached to a lease. The oldest key holds the lock. Each waiter watches only its
 * predecessor, so a release wakes exactly one.
 */
export class LockQueue {
  readonly #requests: QueueRequests;

  constructor(requests: QueueRequests) {
    this.#requests = requests;
  }

  /**
   * Waits until the entry acquires the lock or is lost, or until `over` fires. Leaves the queue on an error and on
   * every result except `mine`.
   */
  async wait(place: QueueEntry, deadline: Deadline, over?: AbortSignal): Promise<Standing> {
    try {
      const standing = await this.#awaited(place, deadline, over);
      const revision = standing.kind === "mine" ? undefined : await place.leave();
      return revision === undefined ? standing : { kind: "mine", revision };
    } catch (error) {
      await place.leave();
      throw error;
    }
  }

  async #awaited(place: QueueEntry, deadline: Deadline, over: AbortSignal | undefined): Promise<Standing> {
    for (;;) {
      const standing = await this.#standingOf(place, deadline);
      if (standing.kind !== "behind" || over?.aborted === true) return standing;
      const ended = AbortSignal.any([deadline.signal, place.lease.lost, ...(over ? [over] : [])]);
      if (!ended.aborted) await this.#requests.whenDeleted(standing.key, standing.revision + 1, ended);
    }
  }

  /** Reads the position in the queue, and retries through outages while the lease is held. */
  async #standingOf({ name, token, lease }: QueueEntry, deadline: Deadline): Promise<Standing> {
    const check = (): void => deadline.check(waitingFor(name));
    const read = async () => {
      check();
      return lease.isHeld
        ? await this.#requests.contenders(name, { ...deadline.request, keysOnly: true })
        : undefined;
    };
    const contenders = await throughOutages(read, this.#requests.timers, undefined, check).catch(
      (error: unknown) => {
        check();
        throw error;
      },
    );
    const queue = inOrder(contenders?.found ?? []);
    const index = queue.findIndex((contender) => contender.token === token);
    if (contenders === undefined || index === -1) return { kind: "lost" };
    const { revision, heldAt } = contenders;
    const before = queue[index - 1];
    return before === undefined
      ? { kind: "mine", revision: heldAt }
      : { kind: "behind", key: before.key, revision };
  }
}

/** Describes the wait, for a timeout message. */
export function waitingFor(name: Uint8Array): string {
  return `waiting for the lock ${new TextDecoder().decode(name)}`;
}
