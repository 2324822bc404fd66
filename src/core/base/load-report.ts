export const LOAD_GROUPINGS = ["principal", "prefix", "key"] as const;
export const LOAD_ORDERS = ["requests", "bytes"] as const;

/** A query for the top sources of load on one node. */
export interface LoadQuestion {
  /** The member to report on. Empty means the node that receives the request. */
  readonly node: string;
  readonly by: (typeof LOAD_GROUPINGS)[number];
  /** Prefix depth, as a 1-based separator index. */
  readonly depth: number;
  readonly sort: (typeof LOAD_ORDERS)[number];
  readonly limit: number;
}

/** Request counts, and request and response bytes. */
export interface Traffic {
  readonly reads: number;
  readonly writes: number;
  readonly bytes: number;
}

/** Client traffic to one node over the last `spanMs`. */
export interface LoadReport {
  readonly node: string;
  /** The names of all members. */
  readonly members: readonly string[];
  readonly spanMs: number;
  /** Whether the metrics are sampled or rows were omitted. */
  readonly isEstimate: boolean;
  readonly total: Traffic;
  /** Sorted by descending load. */
  readonly rows: readonly (Traffic & { readonly name: Uint8Array })[];
}

/** Sorts by descending load. */
export function heavierFirst(sort: LoadQuestion["sort"]): (left: Traffic, right: Traffic) => number {
  const weight = ({ reads, writes, bytes }: Traffic): number => (sort === "bytes" ? bytes : reads + writes);
  return (left, right) => weight(right) - weight(left);
}

export const NO_TRAFFIC: Traffic = { reads: 0, writes: 0, bytes: 0 };

/** Returns `sum + times * usage`. */
export function addTraffic(sum: Traffic, traffic: Traffic, times = 1): Traffic {
  return {
    reads: sum.reads + times * traffic.reads,
    writes: sum.writes + times * traffic.writes,
    bytes: sum.bytes + times * traffic.bytes,
  };
}
