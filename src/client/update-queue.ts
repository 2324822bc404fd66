// Concurrent compare-and-swap attempts on a key have one winner, so n updates would take about n² attempts. A client
// therefore takes turns once its updates conflict. Atomicity never depends on the queue, so it lets an attempt through
// whenever waiting could block it for long: at worst, that attempt conflicts and queues again.
import type { Timers } from "../core/base/seams.ts";
import { keyText } from "../core/kv/key-text.ts";

interface Waiter {
  readonly start: () => void;
  readonly isUrgent: boolean;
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

  join(key: Uint8Array, isUrgent: boolean): Turn {
    const name = keyText(key);
    const waiters = this.#waiters.get(name) ?? new Set();
    const waiter = { start: (): void => undefined, isUrgent };
    const started = new Promise<void>((resolve) => {
      waiter.start = resolve;
    });
    this.#waiters.set(name, waiters.add(waiter));
    if (waiters.size === 1) waiter.start();
    const end = (): void => this.#leave(name, waiter);
    const runCallback: Turn["runCallback"] = (limitMs, callback) => {
      const timer = this.#timers.after(limitMs, end);
      return callback().finally(() => timer.cancel());
    };
    return { started, runCallback, end };
  }

  /** Starts a key's next `count` waiting attempts, and all urgent ones, out of turn. */
  release(key: Uint8Array, count: number): void {
    const waiters = this.#waiters.get(keyText(key)) ?? new Set();
    const [, ...waiting] = waiters;
    for (const next of waiting.filter(({ isUrgent }, index) => isUrgent || index < count)) {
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
