// Concurrent compare-and-swap attempts on a key have one winner, so n updates would take about n² attempts. A client
// therefore takes turns. Atomicity never depends on the queue, so it lets an attempt through whenever waiting could block
// it for long: at worst, that attempt conflicts and queues again.
import type { Timers } from "../core/base/seams.ts";
import { keyText } from "../core/kv/key-text.ts";

interface Waiter {
  readonly start: () => void;
  isInCallback: boolean;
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

  join(key: Uint8Array, isFirstAttempt: boolean): Turn {
    const name = keyText(key);
    const waiters = this.#waiters.get(name) ?? new Set();
    const waiter = { start: (): void => undefined, isInCallback: false };
    const started = new Promise<void>((resolve) => {
      waiter.start = resolve;
    });
    const [first] = waiters;
    // The running callback may have begun this update, and be waiting for it.
    const mayBeNested = isFirstAttempt && first?.isInCallback;
    if (!mayBeNested) this.#waiters.set(name, waiters.add(waiter));
    if (mayBeNested || first === undefined) waiter.start();
    const end = (): void => this.#leave(name, waiter);
    const runCallback: Turn["runCallback"] = (limitMs, callback) => {
      const timer = this.#timers.after(limitMs, end);
      waiter.isInCallback = true;
      return callback().finally(() => {
        waiter.isInCallback = false;
        timer.cancel();
      });
    };
    return { started, runCallback, end };
  }

  /** Starts all of a key's waiting attempts at once. */
  flush(key: Uint8Array): void {
    const name = keyText(key);
    for (const waiter of this.#waiters.get(name) ?? []) waiter.start();
    this.#waiters.delete(name);
  }

  #leave(name: string, waiter: Waiter): void {
    const waiters = this.#waiters.get(name);
    if (!waiters?.delete(waiter)) return;
    const [first] = waiters;
    if (first === undefined) this.#waiters.delete(name);
    else first.start();
  }
}
