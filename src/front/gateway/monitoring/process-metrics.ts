import type { Histogram as Delays } from "node:perf_hooks";
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";

/** The bounds of the histogram, in seconds. */
const SECONDS = [0.000_25, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];
/** prom-client's own monitor of the event loop cannot be switched off, only slowed down. */
const NEVER_MS = 2 ** 31 - 1;
const DELAY_FIGURES: Readonly<Record<string, (delays: Delays) => number>> = {
  min: (delays) => delays.min,
  max: (delays) => delays.max,
  mean: (delays) => delays.mean,
  stddev: (delays) => delays.stddev,
  p50: (delays) => delays.percentile(50),
  p90: (delays) => delays.percentile(90),
  p99: (delays) => delays.percentile(99),
};

export interface AnsweredRequest {
  readonly method: string;
  /** The path as in the table of routes. With keys in it, each key would get a series of its own. */
  readonly path: string;
  readonly status: number;
  readonly elapsedMs: number;
}

/** Figures of the process and of its HTTP interface. */
export class ProcessMetrics {
  readonly #registry = new Registry();
  readonly #answered: Counter<"method" | "path" | "status">;
  readonly #seconds: Histogram<"method" | "path">;
  #delays: Delays | undefined;

  constructor() {
    const registers = [this.#registry];
    this.#answered = new Counter({
      name: "kvd_http_requests_total",
      help: "HTTP requests answered, by status",
      labelNames: ["method", "path", "status"],
      registers,
    });
    this.#seconds = new Histogram({
      name: "kvd_http_request_duration_seconds",
      help: "time from the head of a request to the end of its answer, without streams",
      labelNames: ["method", "path"],
      buckets: SECONDS,
      registers,
    });
  }

  /** Adds the figures of the process. `delays` are those of the event loop, in ns. Call it once per process. */
  watchProcess(delays: Delays): void {
    const register = this.#registry;
    collectDefaultMetrics({ register, eventLoopMonitoringPrecision: NEVER_MS });
    // prom-client gives these gauges the names of counters, which `promtool check metrics` refuses.
    for (const what of ["handles", "requests", "resources"])
      Object.assign(register.getSingleMetric(`nodejs_active_${what}_total`) ?? {}, { type: "untyped" });
    this.#delays = delays;
    for (const [figure, read] of Object.entries(DELAY_FIGURES)) {
      const name = `nodejs_eventloop_lag_${figure}_seconds`;
      register.removeSingleMetric(name);
      const gauge: Gauge = new Gauge({
        name,
        help: `delay of the event loop since the last scrape: ${figure}`,
        registers: [register],
        collect: () => gauge.set(delays.count === 0 ? 0 : read(delays) / 1e9),
      });
    }
  }

  answered({ method, path, status, elapsedMs }: AnsweredRequest): void {
    this.#answered.inc({ method, path, status });
    this.#seconds.observe({ method, path }, elapsedMs / 1000);
  }

  async text(): Promise<string> {
    const text = await this.#registry.metrics();
    this.#delays?.reset();
    return text;
  }
}
