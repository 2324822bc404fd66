import type { Method, Route } from "./http/route.ts";
import { healthRoutes } from "./monitoring/health-routes.ts";
import { type MetricsOptions, metricsRoute } from "./monitoring/metrics-route.ts";
import { SIMPLE_MODIFY } from "./simple/simple-modify.ts";
import { SIMPLE_READS } from "./simple/simple-reads.ts";
import { SIMPLE_WRITES } from "./simple/simple-writes.ts";
import { ITEM_PATCH } from "./v1/item-patch.ts";
import { ITEM_READ } from "./v1/item-reads.ts";
import { ITEM_WRITES } from "./v1/item-writes.ts";
import { LEASE_ROUTES } from "./v1/lease-routes.ts";
import { LOCK_LIST } from "./v1/lock-list.ts";
import { LOCK_ROUTES } from "./v1/lock-routes.ts";
import { PAST_ROUTES } from "./v1/past-routes.ts";
import { RANGE_ROUTES } from "./v1/range-routes.ts";
import { REPORT_ROUTES } from "./v1/report-routes.ts";
import { TXN_ROUTES } from "./v1/txn-routes.ts";
import { USAGE_ROUTE } from "./v1/usage-route.ts";
import { WATCH_ROUTE } from "./v1/watch-routes.ts";

/** The routes that need only a client. */
export const DATA_ROUTES: readonly Route[] = [
  ...SIMPLE_READS,
  ...SIMPLE_WRITES,
  SIMPLE_MODIFY,
  ITEM_READ,
  ...ITEM_WRITES,
  ITEM_PATCH,
  ...RANGE_ROUTES,
  ...TXN_ROUTES,
  USAGE_ROUTE,
  ...PAST_ROUTES,
  ...LEASE_ROUTES,
  LOCK_LIST,
  ...LOCK_ROUTES,
  ...REPORT_ROUTES,
  WATCH_ROUTE,
];

/** The route table. */
export function allRoutes(options: MetricsOptions): readonly Route[] {
  return [...DATA_ROUTES, ...healthRoutes(options), metricsRoute(options)];
}

export function methodsOf({ method }: Pick<Route, "method">): readonly Method[] {
  return method === "GET, HEAD" ? ["GET", "HEAD"] : [method];
}

/** The methods allowed for a path, sorted; empty if the path is unknown. */
export function allowedMethods(routes: readonly Route[], path: string): readonly Method[] {
  const methods = routes.filter((route) => matches(route.path, path)).flatMap(methodsOf);
  return [...new Set(methods)].sort();
}

function matches(pattern: string, path: string): boolean {
  const parts = pattern.split("/");
  const found = path.split("/");
  if (parts.at(-1) === "*") return found.length >= parts.length && path.startsWith(pattern.slice(0, -1));
  return (
    parts.length === found.length &&
    parts.every((part, index) => part.startsWith(":") || part === found[index])
  );
}
