// Concurrent compare-and-swap attempts on a key have one winner, so n updates would take about n² attempts, and the last
// winner would keep winning. A client's updates of a key therefore take turns. The queue has these properties:
//
// 1. The first run of a callback never waits, so an update that writes nothing is not delayed.
// 2. A write needs the turn, and turns are given in order of arrival. So no update starves.
// 3. As an exception, a new update need not wait for the first retries of much slower callbacks. An update loses at most one
//    turn that way.
// 4. A callback that overruns its time limit loses the turn, so one that hangs or awaits a nested update blocks nobody.
// 5. A retry that ends without writing starts several waiters at once, and all of them in an outage.
// 6. Without other writers, n updates take O(n) attempts.
//
// Atomicity never depends on the queue: at worst, an attempt that runs out of turn conflicts and queues again. Separate
// clients share no queue, and only back off.
import type { Timers } from "../core/base/seams.ts";
import { keyText } from "../core/kv/key-text.ts";

interface Waiter {
  readonly start: () => void;
  /** For the first retry of a slow callback, how long its first run took. Otherwise 0. */
  readonly slowMs: number;
}

/** One attempt's place in the queue. */
export interface Turn {
  readonly started: Promise<void>;
  /** Runs application code, and ends the turn if that takes longer than `limitMs`. */
  runCallback<Result>(limitMs: number, callback: () => Promise<Result>): Promise<Result>;
  /** Leaves the queue, whether or not the turn has started. Idempotent. */
  end(): void;
}

/** Orders the update attempts of a client and its views, for each key. */
export class UpdateQueue {
  readonly #timers: Timers;
  /** In order of arrival; the first waiter has the turn. No set is empty. */
  readonly #waiters = new Map<string, Set<Waiter>>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Joins in order to write at once, unless that would overtake anything but first retries slower than `patienceMs`. */
  tryJoin(key: Uint8Array, patienceMs: number): Turn | undefined {
    for (const { slowMs } of this.#waiters.get(keyText(key)) ?? [])
      if (slowMs <= patienceMs) return undefined;
    return this.join(key, 0);
  }

  join(key: Uint8Array, slowMs: number): Turn {
    const name = keyText(key);
    const waiters = this.#waiters.get(name) ?? new Set();
    const { promise: started, resolve: start } = Promise.withResolvers<void>();
    const waiter = { start, slowMs };
    this.#waiters.set(name, waiters.add(waiter));
    if (waiters.size === 1) waiter.start();
    const end = (): void => this.#leave(name, waiter);
    const runCallback: Turn["runCallback"] = (limitMs, callback) => {
      const timer = this.#timers.after(limitMs, end);
      return callback().finally(() => timer.cancel());
    };
    return { started, runCallback, end };
  }

  /** Starts a key's next `count` waiting attempts, and the first retries of all slow callbacks, out of turn. */
  release(key: Uint8Array, count: number): void {
    const waiters = this.#waiters.get(keyText(key)) ?? new Set();
    const [, ...waiting] = waiters;
    for (const next of waiting.filter(({ slowMs }, index) => slowMs > 0 || index < count)) {
      waiters.delete(next);
      next.start();
    }
  }

  #leave(name: string, waiter: Waiter): void {
    const waiters = this.#waiters.get(name);
    if (!waiters?.delete(waiter)) return;
    const [first] = waiters;
    if (first === undefined) this.#waiters.delete(name);
    else first.start();
  }
}
