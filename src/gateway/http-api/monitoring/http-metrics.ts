import { Counter, Histogram, Registry } from "prom-client";

/** Histogram bucket bounds, in seconds. */
const SECONDS = [0.000_25, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];

export interface AnsweredRequest {
  readonly method: string;
  /** The route pattern. Using the actual path would create one series per key. */
  readonly path: string;
  readonly status: number;
  readonly elapsedMs: number;
}

/** Counts HTTP API responses. */
export class HttpMetrics {
  readonly #registry = new Registry();
  readonly #answered: Counter<"method" | "path" | "status">;
  readonly #seconds: Histogram<"method" | "path">;

  constructor() {
    const registers = [this.#registry];
    this.#answered = new Counter({
      name: "kvd_http_requests_total",
      help: "HTTP requests handled, by status",
      labelNames: ["method", "path", "status"],
      registers,
    });
    this.#seconds = new Histogram({
      name: "kvd_http_request_duration_seconds",
      help: "HTTP request latency, from the request headers to the end of the response, excluding streams",
      labelNames: ["method", "path"],
      buckets: SECONDS,
      registers,
    });
  }

  answered({ method, path, status, elapsedMs }: AnsweredRequest): void {
    this.#answered.inc({ method, path, status });
    this.#seconds.observe({ method, path }, elapsedMs / 1000);
  }

  text(): Promise<string> {
    return this.#registry.metrics();
  }
}
