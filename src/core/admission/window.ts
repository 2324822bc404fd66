import { assert } from "../base/assert.ts";
import { BATCH_BYTES_MAX, IN_FLIGHT_BYTES_MAX } from "../base/limits.ts";

/** One batch: enough to keep a cluster busy whose disks and paths are quick. */
export const WINDOW_COST_MIN = BATCH_BYTES_MAX;
/** The delay that the work under way may add to a request. */
const DELAY_MS = 100;
/** The part by which the window grows or shrinks in one round trip. */
const GAIN = 1 / 4;
/** The weight of the newest sample in an average. */
const WEIGHT = 1 / 16;

/** The requests that began in one period and have not ended. */
export interface Cohort {
  count: number;
  cost: number;
}

/**
 * Bounds the work that is under way. Nothing can overtake that work, so there should be just enough to keep the cluster
 * busy. The window grows while answers come nearly as soon as the quickest one did, and shrinks when they take longer.
 */
export class Window {
  /** The average time from the start of a request to its answer. */
  latencyMs = 0;
  #costMax = WINDOW_COST_MIN;
  #quickestMs = Number.POSITIVE_INFINITY;
  /** The average size of an answer, which is assumed for each request under way. */
  #answerBytes = 0;
  #young: Cohort = { count: 0, cost: 0 };
  #old: Cohort = { count: 0, cost: 0 };

  get hasCapacity(): boolean {
    const count = this.#young.count + this.#old.count;
    return this.#young.cost + this.#old.cost + count * this.#answerBytes < this.#costMax;
  }

  /** About how long it takes to serve this much, by the latest answers. */
  timeFor(cost: number): number {
    return (this.latencyMs * cost) / this.#costMax;
  }

  /** Takes capacity for a request. Pass the result to `leave`. */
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

  /** Learns from a request that was served. `isWanted`: others wait for capacity. */
  adapt(cost: number, answerBytes: number, tookMs: number, isWanted: boolean): void {
    this.latencyMs += WEIGHT * (tookMs - this.latencyMs);
    this.#answerBytes += WEIGHT * (answerBytes - this.#answerBytes);
    this.#quickestMs = Math.min(this.#quickestMs, tookMs);
    const step = GAIN * (cost + answerBytes);
    if (tookMs > this.#quickestMs + DELAY_MS) this.#resize(this.#costMax - step);
    else if (isWanted) this.#resize(this.#costMax + step);
  }

  /**
   * Begins a period. Requests from before the last one give their capacity back: they wait for something else than
   * service, such as a future revision, and must not block the others.
   */
  beginPeriod(wasFull: boolean): void {
    this.#old = this.#young;
    this.#young = { count: 0, cost: 0 };
    if (wasFull) return;
    // The next burst may be of another kind, so what the last one has taught fades.
    this.#resize(this.#costMax / 2);
    if (this.#costMax === WINDOW_COST_MIN) this.#quickestMs = Number.POSITIVE_INFINITY;
  }

  #resize(cost: number): void {
    this.#costMax = Math.max(WINDOW_COST_MIN, Math.min(IN_FLIGHT_BYTES_MAX, cost));
  }
}
