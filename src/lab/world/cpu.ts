import { Fifo } from "../../core/transport/fifo.ts";
import { PASS_DATAGRAMS } from "../../node/runtime/loop/datagram-queue.ts";
import type { Scheduler } from "./scheduler.ts";

type Action = () => void;

/**
 * Simulates CPU time. While it is busy, events wait as in Node's event loop: each pass takes some inputs, and then the
 * timers and callbacks that are due. A CPU that is never charged runs every event at once.
 */
export class Cpu {
  /** The total CPU time charged so far. */
  usedMs = 0;
  readonly #scheduler: Scheduler;
  readonly #waiting = { input: new Fifo<Action>(), callback: new Fifo<Action>() };
  #busyUntilMs = 0;
  /** Undefined while no events are queued. */
  #passes: Iterator<Action, undefined> | undefined;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** The virtual time that the running code has reached. */
  get nowMs(): number {
    return Math.max(this.#scheduler.nowMs, this.#busyUntilMs);
  }

  get isBusy(): boolean {
    return this.#passes !== undefined || this.#busyUntilMs > this.#scheduler.nowMs;
  }

  charge(ms: number): void {
    this.#busyUntilMs = this.nowMs + ms;
    this.usedMs += ms;
  }

  /** Queues an event that arrives while the CPU is busy. */
  defer(kind: "input" | "callback", action: Action): void {
    this.#waiting[kind].push(action);
    if (this.#passes !== undefined) return;
    this.#passes = this.#inPasses();
    this.#scheduler.at(this.#busyUntilMs, this.#runNext);
  }

  readonly #runNext = (): void => {
    const action = this.#passes?.next().value;
    if (action === undefined) {
      this.#passes = undefined;
      return;
    }
    action();
    this.#scheduler.at(this.#busyUntilMs, this.#runNext);
  };

  *#inPasses(): Iterator<Action, undefined> {
    const { input, callback } = this.#waiting;
    while (input.length + callback.length > 0) {
      for (let left = PASS_DATAGRAMS; left > 0 && input.length > 0; left--) yield input.shift() as Action;
      for (let left = callback.length; left > 0; left--) yield callback.shift() as Action;
    }
    return undefined;
  }
}
