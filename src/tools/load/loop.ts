import { createHistogram } from "node:perf_hooks";
import type { Clock } from "../../core/base/seams.ts";
import { Durations } from "../../core/base/time-buckets.ts";

const LATENCY_US_MAX = 120_000_000;

/** The inputs that closed and open loops share. */
export interface Loop {
  readonly warmUpMs: number;
  readonly windowMs: number;
  readonly outstanding: number;
  readonly clock: Clock;
  /** Sends one request, and rejects when it fails. A closed loop has one request in flight for each `lane`. */
  readonly request: (lane?: number) => Promise<unknown>;
  /** Called when the measured window begins. */
  readonly onStart?: () => void;
  /** Called when the window ends. Requests are still in flight then. */
  readonly onEnd?: () => void;
  /** An optional recorder, for callers that need more than percentiles. */
  readonly latencies?: Latencies;
}

/** In ms. */
type Percentiles = Readonly<Record<"p50" | "p99" | "p999" | "max", number>>;

export interface LoopResult extends Percentiles {
  /** The window length, and the responses received within it. */
  readonly secs: number;
  readonly ops: number;
  readonly errors: number;
  /** The error of the first failed request, including the warm-up. */
  readonly firstError: unknown;
}

/** Latencies to three significant digits, in constant memory. */
export class Latencies {
  readonly #us = createHistogram({ highest: LATENCY_US_MAX, figures: 3 });
  readonly #buckets = new Durations();

  /** A coarser histogram, in the buckets of `base/time-buckets.ts`. */
  get counts(): readonly number[] {
    return this.#buckets.counts;
  }

  /** Only meaningful after the first record. */
  get minMs(): number {
    return this.#us.min / 1000;
  }

  record(ms: number): void {
    this.#buckets.add(ms);
    this.#us.record(Math.min(LATENCY_US_MAX, Math.max(1, Math.round(ms * 1000))));
  }

  percentiles(): Percentiles {
    const ms = (percentile: number): number => this.#us.percentile(percentile) / 1000;
    return { p50: ms(50), p99: ms(99), p999: ms(99.9), max: ms(100) };
  }
}
