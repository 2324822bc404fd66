import { readdir } from "node:fs/promises";
import { constants, type Histogram, type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import { setImmediate as nextPass } from "node:timers/promises";
import { getHeapSpaceStatistics } from "node:v8";
import { Durations } from "../../core/base/time-buckets.ts";
import { memoryUsage } from "../../system/io/memory-usage.ts";
import type { ProcessReport } from "./gateway-messages.ts";

const COLLECTION_KINDS: Readonly<Record<number, string>> = {
  [constants.NODE_PERFORMANCE_GC_MAJOR]: "major",
  [constants.NODE_PERFORMANCE_GC_MINOR]: "minor",
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL]: "incremental",
  [constants.NODE_PERFORMANCE_GC_WEAKCB]: "weakcb",
};

type Collection = PerformanceEntry & { readonly detail: { readonly kind: number } };

/** Node does not document these functions. */
type Internals = Partial<Record<"_getActiveHandles" | "_getActiveRequests", () => readonly object[]>>;

/** Returns a function that reports on this process, for `/metrics`. Each report resets `delays`, which is in nanoseconds. */
export function processReporter(delays: Histogram): () => Promise<ProcessReport> {
  const collections = new Map<string, Durations>();
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries() as Collection[]) {
      const kind = COLLECTION_KINDS[entry.detail.kind] ?? "other";
      const durations = collections.get(kind) ?? new Durations();
      collections.set(kind, durations);
      durations.add(entry.duration);
    }
  }).observe({ type: "gc" });
  const typesOf = (name: keyof Internals) =>
    (process as Internals)[name]?.().map((one) => one.constructor.name) ?? [];
  return async () => {
    const askedMs = performance.now();
    await nextPass();
    return {
      lagMs: performance.now() - askedMs,
      pid: process.pid,
      startedMs: performance.timeOrigin,
      openFiles: (await readdir("/proc/self/fd").catch(() => undefined))?.length,
      cpu: process.cpuUsage(),
      memory: memoryUsage(),
      spaces: getHeapSpaceStatistics(),
      active: {
        handles: typesOf("_getActiveHandles"),
        requests: typesOf("_getActiveRequests"),
        resources: process.getActiveResourcesInfo(),
      },
      delaysMs: takeStatistics(delays),
      collections,
    };
  };
}

function takeStatistics(delays: Histogram): ProcessReport["delaysMs"] {
  const { count, min, max, mean, stddev } = delays;
  const inNs = {
    min,
    max,
    mean,
    stddev,
    p50: delays.percentile(50),
    p90: delays.percentile(90),
    p99: delays.percentile(99),
  };
  delays.reset();
  return Object.fromEntries(Object.entries(inNs).map(([name, ns]) => [name, count === 0 ? 0 : ns / 1e6]));
}
