import { assert } from "../../src/core/base/assert.ts";
import type { Load } from "../load/load.ts";
import { type Cost, rateOf, type Window } from "./window.ts";

/** The medians of the windows of one load. */
export interface Measurements {
  readonly opsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  /** The largest of all windows. */
  readonly maxMs: number;
  readonly serverCpuUsPerOp: number;
  readonly clientCpuUsPerOp: number;
  readonly leaderCpuUsPerOp: number;
  readonly leaderMainUsPerOp: number;
  readonly bytesWrittenPerOp: number;
  /** Below the watches' share of the keys, they fall behind. */
  readonly watchEventsPerOp: number;
  /** Cores that other work on the machine kept busy. */
  readonly otherCpus: number;
  readonly otherProgramCpus: number;
  readonly stolenCpus: number;
  /** Cores that nothing used, because all processes waited for each other or for the disk. */
  readonly idleCpus: number;
  /** The share of the charged time that is for work after the window. */
  readonly deferredShare: number;
  /** The sum of all windows. */
  readonly errors: number;
  readonly rounds: number;
  /** (largest - smallest) / median of the windows' operations per second; NaN for one window. */
  readonly spread: number;
  /** Set when the warm-up ended before the compilers had done their work. */
  readonly isCold?: boolean;
}

/** One load on one cluster. */
export interface Cell extends Load, Measurements {
  readonly system: string;
  readonly nodes: number;
}

export function measurementsOf(windows: readonly Window[]): Measurements {
  // A window without an answer has no latency and no cost per operation.
  const served = windows.filter(({ ops }) => ops > 0);
  const over = (value: (window: Window) => number, among: readonly Window[] = served): number =>
    among.length === 0 ? Number.NaN : round(median(among.map(value)), 3);
  const perOp = (cost: keyof Cost): number => over((window) => window[cost] / window.ops);
  const rates = windows.map(rateOf);
  const opsPerSecond = median(rates);
  return {
    opsPerSecond: Math.round(opsPerSecond),
    p50Ms: over(({ p50 }) => p50),
    p99Ms: over(({ p99 }) => p99),
    p999Ms: over(({ p999 }) => p999),
    maxMs: Math.max(...windows.map(({ max }) => max)),
    serverCpuUsPerOp: perOp("serverCpuUs"),
    clientCpuUsPerOp: perOp("clientCpuUs"),
    leaderCpuUsPerOp: perOp("leaderCpuUs"),
    leaderMainUsPerOp: perOp("leaderMainUs"),
    bytesWrittenPerOp: perOp("bytesWritten"),
    watchEventsPerOp: over(({ watchEvents = 0, ops }) => watchEvents / ops),
    otherCpus: over(({ otherCpuUs, secs }) => otherCpuUs / 1e6 / secs, windows),
    otherProgramCpus: over(({ otherProgramsCpuUs, secs }) => otherProgramsCpuUs / 1e6 / secs, windows),
    stolenCpus: over(stolenCpus, windows),
    idleCpus: over(({ idleCpuUs, secs }) => idleCpuUs / 1e6 / secs, windows),
    deferredShare: over(({ deferredSecs = 0, secs }) => deferredSecs / (secs + deferredSecs), windows),
    errors: windows.reduce((sum, { errors }) => sum + errors, 0),
    rounds: windows.length,
    spread:
      windows.length === 1 ? Number.NaN : round((Math.max(...rates) - Math.min(...rates)) / opsPerSecond, 3),
  };
}

/** The cores that the hypervisor took during a window. */
export function stolenCpus({ stolenCpuUs, secs }: Window): number {
  return stolenCpuUs / 1e6 / secs;
}

export type Ratios = Readonly<Record<"opsPerSecond" | "p50" | "p99" | "serverCpu" | "clientCpu", number>>;

/** Divides each measurement by the best that any rival reached in that measurement. NaN where there is no rival. */
export function ratiosOf(own: Measurements, rivals: readonly Measurements[]): Ratios {
  // A rival that answered nothing has no latencies.
  const served = rivals.filter(({ opsPerSecond }) => opsPerSecond > 0);
  const to = (best: typeof Math.max, measurement: Exclude<keyof Measurements, "isCold">): number =>
    served.length === 0
      ? Number.NaN
      : round(own[measurement] / best(...served.map((rival) => rival[measurement])), 2);
  return {
    opsPerSecond: to(Math.max, "opsPerSecond"),
    p50: to(Math.min, "p50Ms"),
    p99: to(Math.min, "p99Ms"),
    serverCpu: to(Math.min, "serverCpuUsPerOp"),
    clientCpu: to(Math.min, "clientCpuUsPerOp"),
  };
}

/** The middle value, or the mean of the two in the middle. */
export function median(values: readonly number[]): number {
  assert(values.length > 0, "a median needs a value");
  const sorted = values.toSorted((left, right) => left - right);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] as number;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] as number) + upper) / 2;
}

function round(value: number, digits: number): number {
  return Number(value.toFixed(digits));
}
