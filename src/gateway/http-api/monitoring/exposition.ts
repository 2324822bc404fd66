import { AggregatorRegistry } from "prom-client";
import type { Client } from "../../../client/client.ts";
import { metricOf, type SingleMetric, unitOf } from "../../../core/base/metrics.ts";
import { bucketOf, countOf, type Durations } from "../../../core/base/time-buckets.ts";

/** The text format supported by all Prometheus versions. */
export const EXPOSITION_TYPE = "text/plain; version=0.0.4; charset=utf-8";

/** From 0.25 ms to 8.192 s. Each bound is shared by kvd's buckets and etcd's disk histograms. */
const BOUNDS_MS = Array.from({ length: 16 }, (_, index) => 2 ** (index - 2));

export type NodeStatus = Awaited<ReturnType<Client["status"]>>;
export type Labels = Readonly<Record<string, string>>;
type Series<Value> = readonly (readonly [Labels, Value])[];
type Counted = Pick<Durations, "sumMs"> & { readonly counts: readonly number[] };

/**
 * A pre-aggregated metric, in the format that prom-client accepts from other processes. Its own histograms can be filled
 * only one observation at a time.
 */
export interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge" | "histogram" | "untyped";
  readonly values: readonly {
    readonly labels: Labels;
    readonly value: number;
    readonly metricName?: string;
  }[];
}

/** A counter if the name ends in `_total`, and otherwise a gauge. An unknown value gives no series. */
export function scalar(
  name: string,
  help: string,
  value: number | undefined | Series<number | undefined>,
): Metric {
  const series: Series<number | undefined> = typeof value === "object" ? value : [[{}, value]];
  const values = series.flatMap(([labels, value]) => (value === undefined ? [] : { labels, value }));
  return { name, help, type: name.endsWith("_total") ? "counter" : "gauge", values };
}

/** In seconds. */
export function histogram(name: string, help: string, durations: Counted | Series<Counted>): Metric {
  const series: Series<Counted> = "counts" in durations ? [[{}, durations]] : durations;
  const values = series.flatMap(([labels, { counts, sumMs }]) => {
    const bucket = (le: string, value: number) => ({
      metricName: `${name}_bucket`,
      labels: { ...labels, le },
      value,
    });
    return [
      ...BOUNDS_MS.map((ms) => bucket(`${ms / 1000}`, countOf(counts.slice(0, bucketOf(ms) + 1)))),
      bucket("+Inf", countOf(counts)),
      { metricName: `${name}_sum`, labels, value: sumMs / 1000 },
      { metricName: `${name}_count`, labels, value: countOf(counts) },
    ];
  });
  return { name, help, type: "histogram", values };
}

/** The node's duration histogram with this name. */
export function timingOf({ measures }: NodeStatus, name: string): Counted {
  return { counts: measures?.timings.get(name) ?? [], sumMs: metricOf(measures, `${name}_sum_ms`) ?? 0 };
}

/** Values with identical labels are summed. */
export function exposition(metrics: readonly Metric[]): Promise<string> {
  return AggregatorRegistry.aggregate([
    metrics.map((metric) => ({ ...metric, aggregator: "sum" })),
  ]).metrics();
}

/** Reads a metric in Prometheus units (seconds for times). A missing metric produces no series. */
export function measured(name: SingleMetric): (status: NodeStatus) => number | undefined {
  const divisor = unitOf(name) === "ms" || unitOf(name) === "time" ? 1000 : 1;
  return ({ measures }) => {
    const value = metricOf(measures, name);
    return value && value / divisor;
  };
}
