import type { Loop, LoopResult } from "../../src/tools/load/loop.ts";

/** A put, a linearizable get, a sequential get, or a mix of puts and linearizable gets. */
export const OPS = ["put", "get", "sget", "mix"] as const;
export type Op = (typeof OPS)[number];

export const DISTRIBUTIONS = ["uniform", "zipf"] as const;
export type Distribution = (typeof DISTRIBUTIONS)[number];

/** The requests that a generator sends. */
export interface Load {
  readonly op: Op;
  /** The share of gets in a mix; 0 for other ops. */
  readonly readPercent: number;
  /** Requests in flight: exactly this many in a closed loop, at most this many in an open one. */
  readonly outstanding: number;
  /** Requests per second of an open loop; 0 for a closed loop. */
  readonly rate: number;
  readonly valueBytes: number;
  readonly keys: number;
  readonly distribution: Distribution;
  /** Clients, each with its own socket. They have equal shares of the requests. */
  readonly connections: number;
  /** Open watches, each of one key. */
  readonly watchers: number;
  /** etcd's generator fills the keys in transactions of this many. By default it puts them one by one. */
  readonly fillBatchKeys?: number;
  /** Asks for `latenciesMs`, because the percentiles of several windows cannot be combined. */
  readonly report?: "latencies";
}

export const DEFAULT_LOAD: Load = {
  op: "put",
  readPercent: 0,
  outstanding: 64,
  rate: 0,
  valueBytes: 256,
  keys: 10_000,
  distribution: "uniform",
  connections: 1,
  watchers: 0,
};

const DATA_BYTES_MAX = 64 * 2 ** 20;

/** The default number of keys: fewer for large values, so that writing them all takes seconds. */
export function keysFor(valueBytes: number): number {
  return Math.min(DEFAULT_LOAD.keys, Math.floor(DATA_BYTES_MAX / valueBytes));
}

export type Timing = Pick<Loop, "warmUpMs" | "windowMs">;

/** A generator's result of one window. */
export interface LoadResult extends Omit<LoopResult, "firstError"> {
  /** The changes that watches reported within the window. ZooKeeper's generator has no watches. */
  readonly watchEvents?: number;
  readonly latenciesMs?: readonly number[];
  /** Only etcd's generator tells the errors apart. */
  readonly errorsByCode?: Readonly<Record<string, number>>;
}
