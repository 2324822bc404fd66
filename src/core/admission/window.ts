import { assert } from "../base/assert.ts";
import { BATCH_BYTES_MAX, IN_FLIGHT_BYTES_MAX } from "../base/limits.ts";

/** One batch, which is enough to saturate a cluster with fast disks and a fast network. */
export const WINDOW_COST_MIN = BATCH_BYTES_MAX;
/** Maximum latency that in-flight work may add to a request. */
const DELAY_MS = 100;
/** The fraction by which the window grows or shrinks in one round trip. */
const GAIN = 1 / 4;
/** The weight of the newest sample in an average. */
const WEIGHT = 1 / 16;

/** Outstanding requests that started in the same period. */
export interface Cohort {
  count: number;
  cost: number;
}

/**
 * Limits the work in flight. Nothing can overtake that work, so there should be just enough to keep the cluster busy.
 * The window grows while latency stays near its minimum, and shrinks when latency rises.
 */
export class Window {
  /** Average request latency. */
  latencyMs = 0;
  #costMax = WINDOW_COST_MIN;
  #quickestMs = Number.POSITIVE_INFINITY;
  /** The average response size, used as an estimate for requests in flight. */
  #answerBytes = 0;
  #young: Cohort = { count: 0, cost: 0 };
  #old: Cohort = { count: 0, cost: 0 };

  get hasCapacity(): boolean {
    const count = this.#young.count + this.#old.count;
    return this.#young.cost + this.#old.cost + count * this.#answerBytes < this.#costMax;
  }

  /** Estimates the time to serve this cost, based on recent responses. */
  timeFor(cost: number): number {
    return (this.latencyMs * cost) / this.#costMax;
  }

  /** Reserves capacity for a request. Pass the result to `leave`. */
  enter(cost: number): Cohort {
    this.#young.count++;
    this.#young.cost += cost;
    return this.#young;
  }

  leave(cohort: Cohort, cost: number): void {
    cohort.count--;
    cohort.cost -= cost;
    assert(cohort.count >= 0, "only a request that has entered the window leaves it");
  }

  /** Adjusts the window after a request completes. `isWanted` is true if other requests are queued. */
  adapt(cost: number, answerBytes: number, tookMs: number, isWanted: boolean): void {
    this.latencyMs += WEIGHT * (tookMs - this.latencyMs);
    this.#answerBytes += WEIGHT * (answerBytes - this.#answerBytes);
    this.#quickestMs = Math.min(this.#quickestMs, tookMs);
    const step = GAIN * (cost + answerBytes);
    if (tookMs > this.#quickestMs + DELAY_MS) this.#resize(this.#costMax - step);
    else if (isWanted) this.#resize(this.#costMax + step);
  }

  /**
   * Starts a new period. Requests older than the previous period release their capacity: they are blocked on something
   * else, such as a lagging replica, and must not hold up other requests.
   */
  beginPeriod(wasFull: boolean): void {
    this.#old = this.#young;
    this.#young = { count: 0, cost: 0 };
    if (wasFull) return;
    // Decay the estimates, because the next burst may be a different workload.
    this.#resize(this.#costMax / 2);
    if (this.#costMax === WINDOW_COST_MIN) this.#quickestMs = Number.POSITIVE_INFINITY;
  }

  #resize(cost: number): void {
    this.#costMax = Math.max(WINDOW_COST_MIN, Math.min(IN_FLIGHT_BYTES_MAX, cost));
  }
}
