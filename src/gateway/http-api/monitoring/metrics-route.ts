import type { Route } from "../http/route.ts";
import { TEXT } from "../http/schemas.ts";
import { EXPOSITION_TYPE } from "./exposition.ts";
import type { HealthOptions } from "./health-routes.ts";
import { nodeMetrics, withoutClientNames } from "./node-metrics.ts";

export interface MetricsOptions extends HealthOptions {
  /** Returns the metrics of the process. If absent, they are omitted. */
  readonly processMetrics?: () => Promise<string>;
}

/** `/metrics` shows metrics, but no keys or values, so it needs a principal only to name clients. */
export function metricsRoute(options: MetricsOptions): Route {
  return {
    method: "GET, HEAD",
    path: "/metrics",
    access: "optional",
    parameters: [],
    document: {
      tag: "health",
      summary: "Returns the metrics of this node and its process, for Prometheus.",
      replies: { 200: { describe: "one sample per line", content: { "text/plain": TEXT } } },
    },
    plan: () => ({
      touches: [],
      act: async ({ client, isStranger }) => {
        const status = await client.operator.checkHealth(options.address);
        const parts = await Promise.all([
          nodeMetrics(isStranger ? withoutClientNames(status) : status),
          options.processMetrics?.() ?? "",
        ]);
        return {
          status: 200,
          headers: { "Cache-Control": "no-store" },
          body: { kind: "bytes", type: EXPOSITION_TYPE, bytes: new TextEncoder().encode(parts.join("")) },
        };
      },
    }),
  };
}
