// The gateway's admission queue. One event loop iteration can deliver thousands of requests, and handling them all
// would block responses and lease renewals. Each iteration therefore has a budget. Work beyond it is deferred. The
// budget is split equally among kinds of work, and among each kind's queues. Work waits only while the budget is spent,
// so new work never overtakes the queue unless the queue is full.

import { assert, present } from "../base/assert.ts";
import type { Timers } from "../base/seams.ts";
import { GatewayMemory } from "./gateway-memory.ts";
import { Share } from "./share.ts";
import { Uploads } from "./uploads.ts";

/** Budget per event loop iteration, equivalent to a few milliseconds. */
export const PASS_COST = 32;
export const WORK_COSTS = {
  /** A request to the etcd API. */
  call: 1,
  /** A stream response: one write can trigger thousands of watches. Large responses are charged afterwards. */
  response: 1,
  "large response": 2,
  /** A request to the HTTP API. */
  request: 8,
  /** A TLS handshake takes at least a millisecond. */
  handshake: 16,
  /** One step of parsing a large body. */
  parsing: PASS_COST,
  /** One step of encoding a long response. */
  step: PASS_COST,
  /** A rejected upload. Node reads and discards its body. */
  refusal: PASS_COST,
} as const;
export type WorkKind = keyof typeof WORK_COSTS;

/** Once this much work of one kind is queued, more starts immediately, so that the limits of later stages apply to it. */
export const WAITING_MAX = 4_096;
/** Maximum time that work is delayed while accepting connections. After that, one request may start per new connection. */
export const ACCEPTING_MS = 20;
/** Size of the kernel's accept queue. If it overflows, a client retries only after a second. */
export const LISTEN_BACKLOG = 4_096;

interface Work {
  readonly cost: number;
  readonly key: unknown;
  readonly line: Share<Work>;
  readonly begin: () => void;
}

/** Spreads new work across event loop iterations. */
export class Intake {
  /** Large request bodies also queue here, after their headers have been read. */
  readonly uploads: Uploads;
  readonly memory = new GatewayMemory();
  readonly #timers: Pick<Timers, "soon">;
  readonly #root = new Share<Work>();
  /** To save callbacks, the budget is renewed only after it is spent. */
  #budget = PASS_COST;
  /** The queue that the current work came from, if it was queued. */
  #current: Share<Work> | undefined;
  /** Connections accepted since work last started, and the time of the first. */
  readonly #accepted = { count: 0, sinceMs: 0 };
  #skipsPass = false;

  constructor(timers: Pick<Timers, "soon" | "after">) {
    this.#timers = timers;
    this.uploads = new Uploads(timers, ({ sender, refuse }) => this.add("refusal", sender, refuse));
  }

  /** Work with the same `kind` and `key` shares a queue. */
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

  /** Charges extra for the current work when it turns out to be expensive. */
  charge(cost: number): void {
    this.#current?.charge(cost);
    this.#spend(cost);
  }

  /**
   * Call for each new connection. Node accepts only one per iteration, so a busy intake defers work while connections
   * arrive. Otherwise the last of a thousand connections, possibly a health check, would wait for seconds.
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
