import { randomBytes } from "node:crypto";
import { setImmediate as nextPass } from "node:timers/promises";
import type { Client } from "../../client/client.ts";
import { present } from "../../core/base/assert.ts";
import { concatBytes } from "../../core/base/bytes.ts";
import { SystemClock } from "../../system/io/system-clock.ts";
import { pause } from "../../system/io/system-timers.ts";
import { runClosedLoop } from "./closed-loop.ts";
import { Latencies, type LoopResult } from "./loop.ts";
import { runOpenLoop } from "./open-loop.ts";

const KEYS_MAX = 1000;
const KEYS_PER_CLIENT = 32;
/** The fraction of the write budget available for creating keys. */
const FILL_SHARE = 1 / 8;
/** Timers fire about 1 ms late, which would inflate latency, so poll for the last part of a wait. */
const POLLED_MS = 2;

export interface BenchPlan {
  /** The maximum number of concurrent requests. */
  readonly clients: number;
  readonly valueBytes: number;
  /** The total for both phases. */
  readonly durationMs: number;
  /** Requests per second. If undefined, each client sends its next request as soon as it gets a response. */
  readonly rate: number | undefined;
  /** Each set stays in the history, so their number is bounded. */
  readonly setsMax: number;
}

export interface Phase extends LoopResult {
  readonly operation: "set" | "get";
  /** The latencies, in the buckets of `base/time-buckets.ts`. */
  readonly counts: readonly number[];
}

export interface BenchOptions {
  /** The prefix for all test keys. The caller deletes them afterward. */
  readonly prefix: Uint8Array;
  /** Ends the run early. */
  readonly signal: AbortSignal;
  /** Called before each measured request. */
  readonly onCall: (operation: Phase["operation"], calls: number, elapsedMs: number) => void;
}

/** Measures a running cluster: first durable sets, and then linearizable gets of the same keys. */
export class Bench {
  readonly #client: Pick<Client, "put" | "get">;
  readonly #plan: BenchPlan;
  readonly #options: BenchOptions;
  readonly #keys: readonly Uint8Array[];
  readonly #value: Uint8Array;
  readonly #limit = new AbortController();
  #sets = 0;

  constructor(client: Pick<Client, "put" | "get">, plan: BenchPlan, options: BenchOptions) {
    const { clients, rate = KEYS_MAX, setsMax, valueBytes } = plan;
    const length = Math.min(KEYS_MAX, KEYS_PER_CLIENT * clients, rate, Math.ceil(FILL_SHARE * setsMax));
    this.#client = client;
    this.#plan = plan;
    this.#options = options;
    this.#keys = Array.from({ length }, (_, index) => concatBytes([options.prefix, Buffer.from(`${index}`)]));
    this.#value = randomBytes(valueBytes);
  }

  /** All sets that were sent, including those that created the keys. */
  get sets(): number {
    return this.#sets;
  }

  /** Rejects if the keys cannot be created; later failures are only counted. Either way, no call is in progress at the end. */
  async run(): Promise<readonly Phase[]> {
    const { signal } = this.#options;
    await this.#fill();
    if (signal.aborted) return [];
    const sets = await this.#measure("set", () => this.#set(), AbortSignal.any([signal, this.#limit.signal]));
    if (signal.aborted) return [sets];
    const get = (index: number) => this.#client.get(this.#keyAt(index), { consistency: "linearizable" });
    return [sets, await this.#measure("get", get, signal)];
  }

  /** This is also the warm-up: the client finds the leader and opens its link before anything is measured. */
  async #fill(): Promise<void> {
    await this.#set();
    const lanes = Array.from({ length: this.#plan.clients }, async () => {
      while (this.#sets < this.#keys.length && !this.#options.signal.aborted) await this.#set();
    });
    for (const lane of await Promise.allSettled(lanes)) if (lane.status === "rejected") throw lane.reason;
  }

  #set(): Promise<unknown> {
    const key = this.#keyAt(this.#sets++);
    if (this.#sets === this.#plan.setsMax) this.#limit.abort();
    return this.#client.put(key, this.#value);
  }

  #keyAt(index: number): Uint8Array {
    return present(this.#keys[index % this.#keys.length], "a bench has keys");
  }

  async #measure(
    operation: Phase["operation"],
    call: (index: number) => Promise<unknown>,
    signal: AbortSignal,
  ): Promise<Phase> {
    const { clients, durationMs, rate } = this.#plan;
    const [clock, latencies] = [new SystemClock(), new Latencies()];
    const startMs = clock.nowMs();
    let calls = 0;
    const request = (): Promise<unknown> => {
      this.#options.onCall(operation, calls, clock.nowMs() - startMs);
      return call(calls++);
    };
    const loop = { outstanding: clients, warmUpMs: 0, windowMs: durationMs / 2, clock, request, latencies };
    const tick = (dueInMs: number) => (dueInMs > POLLED_MS ? pause(1) : nextPass());
    const result = await (rate === undefined
      ? runClosedLoop(loop, signal)
      : runOpenLoop({ ...loop, rate, tick }, signal));
    return { ...result, operation, counts: latencies.counts };
  }
}
