import { assert } from "../../core/base/assert.ts";
import type { Crypto, Timer } from "../../core/base/seams.ts";

/** Resolves when all pending promise callbacks have run, and with `needsPass` also an iteration of the event loop. */
type Settle = (needsPass?: boolean) => Promise<unknown>;

/** Node's streams always need the event loop. Other runs let it handle signals and other input this seldom. */
const SETTLES_PER_PASS = 256;

/** The external dependencies of a run in virtual time. */
export interface SeededRun {
  readonly seed: number;
  readonly crypto: Crypto;
  readonly settle: Settle;
}

/** A scheduled event, which also serves as its timer handle. */
class Scheduled implements Timer {
  readonly atMs: number;
  readonly order: number;
  action: (() => void) | undefined;

  constructor(atMs: number, order: number, action: () => void) {
    this.atMs = atMs;
    this.order = order;
    this.action = action;
  }

  cancel(): void {
    this.action = undefined;
  }
}

/** Virtual time and its events, ordered by time and then by when they were scheduled. */
export class Scheduler {
  /** A binary min-heap, ordered by time. */
  readonly #heap: Scheduled[] = [];
  #nowMs = 0;
  #order = 0;
  #executed = 0;
  #settles = 0;
  #hasPromises = false;
  #failure: unknown;
  /** Whether some simulated process uses the streams of Node. */
  hasStreams = false;

  /** Fails the run with an error from outside any event, such as a promise rejection. The first error wins. */
  readonly fail = (error: unknown): void => {
    this.#failure ??= error;
  };

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Events executed so far. */
  get executed(): number {
    return this.#executed;
  }

  /** Runs `action` at the virtual time `atMs`, or now if that has passed. */
  at(atMs: number, action: () => void): Timer {
    const entry = new Scheduled(Math.max(atMs, this.#nowMs), this.#order++, action);
    this.#push(entry);
    return entry;
  }

  after(delayMs: number, action: () => void): Timer {
    return this.at(this.#nowMs + delayMs, action);
  }

  /** Notes that the event in progress may have settled a promise: the code that awaits it runs before the next event. */
  notePromises(): void {
    this.#hasPromises = true;
  }

  /** Executes everything due until `untilMs`, or until `isDone`. */
  async run(untilMs: number, settle: Settle, isDone = (): boolean => false): Promise<void> {
    for (;;) {
      while (this.#hasPromises) {
        this.#hasPromises = false;
        await settle(this.hasStreams || ++this.#settles % SETTLES_PER_PASS === 0);
      }
      if (this.#failure !== undefined) throw this.#failure;
      if (isDone()) break;
      const next = this.#heap[0];
      if (next === undefined || next.atMs > untilMs) break;
      this.#pop();
      if (next.action === undefined) continue;
      assert(next.atMs >= this.#nowMs, "virtual time does not run backwards");
      this.#nowMs = next.atMs;
      this.#executed++;
      next.action();
    }
    if (!isDone()) this.#nowMs = Math.max(this.#nowMs, untilMs);
  }

  #push(entry: Scheduled): void {
    const heap = this.#heap;
    let index = heap.length;
    heap.push(entry);
    while (index > 0) {
      const parent = (index - 1) >>> 1;
      if (!isBefore(entry, heap[parent] as Scheduled)) break;
      heap[index] = heap[parent] as Scheduled;
      index = parent;
    }
    heap[index] = entry;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Scheduled, heap[child] as Scheduled))
        child++;
      if (!isBefore(heap[child] as Scheduled, last)) break;
      heap[index] = heap[child] as Scheduled;
      index = child;
    }
    heap[index] = last;
  }
}

function isBefore(left: Scheduled, right: Scheduled): boolean {
  return left.atMs < right.atMs || (left.atMs === right.atMs && left.order < right.order);
}
