// The gateway's one queue. One pass of the event loop can bring thousands of calls, and no answer or renewal would leave
// while the process handles them all. So each pass has a budget. Work begins at once while the budget lasts, and the rest
// waits for later passes: each kind of work gets an equal part of the budget, and so does each line within a kind.
// Work waits only while the budget is spent, so new work never overtakes the queue unless the queue is full.

import { assert, present } from "../base/assert.ts";
import type { Timers } from "../base/seams.ts";
import { Share } from "./share.ts";
import { Uploads } from "./uploads.ts";

/** The budget of one pass, which takes a few milliseconds. */
export const PASS_COST = 32;
export const WORK_COSTS = {
  /** The etcd listener's port. */
  call: 1,
  /** Of a stream: one write can be due at thousands of watches. Large ones are charged afterwards. */
  response: 1,
  "large response": 2,
  /** Of the HTTP interface. */
  request: 8,
  /** TLS takes a millisecond or more. */
  handshake: 16,
  /** Of parsing a large body, or of encoding a long answer. */
  step: PASS_COST,
  /** Of an upload. Node reads and discards its body. */
  refusal: PASS_COST,
} as const;
export type WorkKind = keyof typeof WORK_COSTS;

/** While this much work of one kind waits, further work begins at once, so that the limits of later stages see it. */
export const WAITING_MAX = 4_096;
/** Work waits for at most this long while connections are accepted. Then a request may begin for each of them. */
export const ACCEPTING_MS = 20;
/** The connections that the system keeps until they are accepted. A client beyond them tries again only after a second. */
export const LISTEN_BACKLOG = 4_096;

interface Work {
  readonly cost: number;
  readonly key: unknown;
  readonly line: Share<Work>;
  readonly begin: () => void;
}

/** Spreads the beginnings of work over the passes of the event loop. */
export class Intake {
  /** Large bodies wait here too, after their heads. */
  readonly uploads: Uploads;
  readonly #timers: Pick<Timers, "soon">;
  readonly #root = new Share<Work>();
  /** To save callbacks, the budget is renewed only after it is spent. */
  #budget = PASS_COST;
  /** The line of the work that is beginning, if that has waited. */
  #current: Share<Work> | undefined;
  /** The connections that were accepted while no work began, and when the first one was. */
  readonly #accepted = { count: 0, sinceMs: 0 };
  #skipsPass = false;

  constructor(timers: Pick<Timers, "soon" | "after">) {
    this.#timers = timers;
    this.uploads = new Uploads(timers, ({ sender, refuse }) => this.add("refusal", sender, refuse));
  }

  /** Work with the same `kind` and `key` waits in one line. */
  add(kind: WorkKind, key: unknown, begin: () => void): void {
    const cost = WORK_COSTS[kind];
    if (this.#budget > 0 || this.#root.child(kind).open >= WAITING_MAX) {
      this.#spend(cost);
      return begin();
    }
    const line = this.#root.child(kind).child(key);
    line.count(1, cost);
    line.push({ cost, key, line, begin });
  }

  /** Adds to the cost of the work that is beginning, because it has proved expensive. */
  charge(cost: number): void {
    this.#current?.charge(cost);
    this.#spend(cost);
  }

  /**
   * Call for each new connection. Node accepts only one in a pass, so a busy intake begins no work while more arrive.
   * Behind long passes, the last of a thousand connections would wait for seconds, and it may be a check of health.
   */
  onAccepted(nowMs: number): void {
    if (this.#root.open === 0) return;
    if (this.#accepted.count++ === 0) this.#accepted.sinceMs = nowMs;
    this.#skipsPass = nowMs - this.#accepted.sinceMs < ACCEPTING_MS;
  }

  #spend(cost: number): void {
    if (this.#budget <= 0) return;
    this.#budget -= cost;
    if (this.#budget <= 0) this.#timers.soon(this.#onPassEnded);
  }

  readonly #onPassEnded = (): void => {
    assert(this.#budget <= 0, "only a spent budget is renewed");
    if (this.#skipsPass) {
      this.#skipsPass = false;
      return this.#timers.soon(this.#onPassEnded);
    }
    this.#budget = Math.max(PASS_COST, this.#accepted.count * WORK_COSTS.request);
    this.#accepted.count = 0;
    while (this.#budget > 0 && this.#root.open > 0) {
      const { cost, key, line, begin } = present(this.#root.shift(), "work that is counted waits in a line");
      line.count(-1, -cost);
      if (line.open === 0) line.parent?.children.delete(key);
      this.#current = line;
      this.#spend(cost);
      begin();
      this.#current = undefined;
    }
    this.#budget = Math.min(this.#budget, PASS_COST);
  };
}
