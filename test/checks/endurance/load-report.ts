/** The request that took longest. */
export interface Slowest {
  readonly kind: string;
  readonly ms: number;
}

/** The observations of a load's clients since the last report. */
export interface LoadReport {
  /** Latencies in ms: of all requests, and of the puts, deletes, counts and transactions among them. */
  readonly latenciesMs: readonly number[];
  readonly writesMs: readonly number[];
  readonly slowest: Slowest;
  /** In ms. Getting a lock takes several requests, one after the other. */
  readonly slowestLockMs: number;
  /** Requests that failed for their caller, a line each; the first hundred. */
  readonly failures: readonly string[];
}

/** The last report of a load, with what was compared at its end. */
export interface LoadEnd extends LoadReport {
  /** Keys whose content was compared with what their writer had been told. */
  readonly keysChecked: number;
  /** Keys that were not checked, because the outcome of a change stayed unknown. */
  readonly keysDoubtful: number;
  /** Changes that were acknowledged, and changes that watches reported. */
  readonly changes: number;
  readonly changesWatched: number;
  /** Broken promises, a line each. */
  readonly violations: readonly string[];
}

export type LoadCommand = "report" | "finish";

export type LoadMessage =
  | { readonly kind: "started" }
  | { readonly kind: "report"; readonly report: LoadReport }
  | { readonly kind: "ended"; readonly end: LoadEnd };

export const NOTHING_SLOW: Slowest = { kind: "none", ms: 0 };

/** Joins the reports of several processes into one. */
export function joinReports(reports: readonly LoadReport[]): LoadReport {
  return {
    latenciesMs: reports.flatMap(({ latenciesMs }) => latenciesMs),
    writesMs: reports.flatMap(({ writesMs }) => writesMs),
    slowest: reports.map(({ slowest }) => slowest).reduce((a, b) => (b.ms > a.ms ? b : a), NOTHING_SLOW),
    slowestLockMs: Math.max(0, ...reports.map(({ slowestLockMs }) => slowestLockMs)),
    failures: reports.flatMap(({ failures }) => failures),
  };
}

/** Joins their last reports. */
export function joinEnds(ends: readonly LoadEnd[]): LoadEnd {
  const sum = (of: (end: LoadEnd) => number): number => ends.reduce((total, end) => total + of(end), 0);
  return {
    ...joinReports(ends),
    keysChecked: sum((end) => end.keysChecked),
    keysDoubtful: sum((end) => end.keysDoubtful),
    changes: sum((end) => end.changes),
    changesWatched: sum((end) => end.changesWatched),
    violations: ends.flatMap(({ violations }) => violations),
  };
}
