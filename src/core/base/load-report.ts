export const LOAD_GROUPINGS = ["principal", "prefix", "key"] as const;
export const LOAD_ORDERS = ["requests", "bytes"] as const;

/** Asks who or what has made the most load at one node. */
export interface LoadQuestion {
  /** The member whose load is wanted; empty: the one that is asked. */
  readonly node: string;
  readonly by: (typeof LOAD_GROUPINGS)[number];
  /** A prefix ends at this separator of its key, counted from 1. */
  readonly depth: number;
  readonly sort: (typeof LOAD_ORDERS)[number];
  readonly limit: number;
}

/** Numbers of requests, and the bytes of them and their answers. */
export interface Traffic {
  readonly reads: number;
  readonly writes: number;
  readonly bytes: number;
}

/** The requests that clients have sent to one node within the last `spanMs`. */
export interface LoadReport {
  readonly node: string;
  /** The names of all members. */
  readonly members: readonly string[];
  readonly spanMs: number;
  /** Whether the metrics come from a sample, or rows were left out. */
  readonly isEstimate: boolean;
  readonly total: Traffic;
  /** The heaviest first. */
  readonly rows: readonly (Traffic & { readonly name: Uint8Array })[];
}

/** Orders the heaviest first. */
export function heavierFirst(sort: LoadQuestion["sort"]): (left: Traffic, right: Traffic) => number {
  const weight = ({ reads, writes, bytes }: Traffic): number => (sort === "bytes" ? bytes : reads + writes);
  return (left, right) => weight(right) - weight(left);
}

export const NO_TRAFFIC: Traffic = { reads: 0, writes: 0, bytes: 0 };

/** `sum` plus `times` times `usage`. */
export function addTraffic(sum: Traffic, traffic: Traffic, times = 1): Traffic {
  return {
    reads: sum.reads + times * traffic.reads,
    writes: sum.writes + times * traffic.writes,
    bytes: sum.bytes + times * traffic.bytes,
  };
}
