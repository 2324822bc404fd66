import { build } from "hdr-histogram-js";
import type { Clock } from "../../src/core/base/seams.ts";
import type { LoadResult, Timing } from "./load.ts";

const LATENCY_US_MAX = 120_000_000;

/** The inputs that closed and open loops share. */
export interface Loop extends Timing {
  readonly outstanding: number;
  readonly clock: Clock;
  /** Sends one request, and rejects when it fails. A closed loop has one request in flight for each `lane`. */
  readonly request: (lane?: number) => Promise<unknown>;
  /** Called when the measured window begins. */
  readonly onStart: () => void;
  /** Called when the window ends. Requests are still in flight then. */
  readonly onEnd: () => void;
}

export interface LoopResult extends LoadResult {
  /** The error of the first failed request, including the warm-up. */
  readonly firstError: unknown;
}

/** Latencies to three significant digits, in constant memory. */
export class Latencies {
  readonly #us = build({
    lowestDiscernibleValue: 1,
    highestTrackableValue: LATENCY_US_MAX,
    numberOfSignificantValueDigits: 3,
    bitBucketSize: 32,
  });

  record(ms: number): void {
    this.#us.recordValue(Math.min(LATENCY_US_MAX, Math.max(1, Math.round(ms * 1000))));
  }

  percentiles(): Pick<LoadResult, "p50" | "p99" | "p999" | "max"> {
    const ms = (percentile: number): number => this.#us.getValueAtPercentile(percentile) / 1000;
    return { p50: ms(50), p99: ms(99), p999: ms(99.9), max: ms(100) };
  }
}
