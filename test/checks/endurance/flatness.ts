import type { NodeSample } from "./node-sample.ts";

const MIB = 2 ** 20;

export type Metric = keyof NodeSample | "logAndStateFiles";

/** How much a metric may grow: by this part of itself, or by `least`, whichever is more. */
interface Allowance {
  readonly part: number;
  readonly least: number;
}

/**
 * How much the metrics may grow from the second quarter of a run to its last. By then every window and tail
 * is full. Memory still varies with the garbage collector, and files grow by the pages that were once in use
 * together.
 */
const ALLOWANCES: Readonly<Partial<Record<Metric, Allowance>>> = {
  rss: { part: 0.1, least: 16 * MIB },
  anonymous: { part: 0.1, least: 12 * MIB },
  heapUsed: { part: 0.15, least: 8 * MIB },
  external: { part: 0.15, least: 8 * MIB },
  descriptors: { part: 0, least: 2 },
  logFile: { part: 0.05, least: 4 * MIB },
  stateFile: { part: 0.05, least: 4 * MIB },
  logAndStateFiles: { part: 0.05, least: 4 * MIB },
  snapshotFile: { part: 0.1, least: 4 * MIB },
  logUsed: { part: 0.1, least: 4 * MIB },
  stateUsed: { part: 0.1, least: 4 * MIB },
};

/** The course of one metric of one node over a run. */
export interface Course {
  readonly metric: Metric;
  /** Medians of the quarters of the run. */
  readonly quarters: readonly [number, number, number, number];
  readonly max: number;
  /** How much it may grow until the last quarter; undefined when it is not judged. */
  readonly allowed: number | undefined;
  readonly isFlat: boolean;
}

const SHOWN: readonly (keyof NodeSample)[] = [
  "rss",
  "anonymous",
  "heapUsed",
  "external",
  "descriptors",
  "logFile",
  "stateFile",
  "snapshotFile",
  "logUsed",
  "stateUsed",
  "keys",
  "loopDelayP99Ms",
];

/** The samples must be of one node, in the order of time, and evenly spaced. */
export function coursesOf(samples: readonly NodeSample[]): readonly Course[] {
  return SHOWN.map((metric) =>
    courseOf(
      metric,
      samples.map((sample) => sample[metric]),
    ),
  );
}

/** Compares the last quarter with the quarter at index `base`. */
export function courseOf(metric: Metric, values: readonly number[], base: 0 | 1 = 1): Course {
  const quarter = (index: number): number =>
    median(
      values.slice(Math.floor((values.length * index) / 4), Math.floor((values.length * (index + 1)) / 4)),
    );
  const quarters = [quarter(0), quarter(1), quarter(2), quarter(3)] as const;
  const allowance = ALLOWANCES[metric];
  const allowed = allowance && Math.max(allowance.least, allowance.part * quarters[base]);
  const isFlat = allowed === undefined || quarters[3] - quarters[base] <= allowed;
  return { metric, quarters, max: Math.max(...values), allowed, isFlat };
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((left, right) => left - right);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}
