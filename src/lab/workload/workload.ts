import type { ChangeKind } from "./drawn-change.ts";

/** The work of a seed's clients. Chances are 0..1. */
export interface Workload {
  readonly clients: number;
  readonly workersPerClient: number;
  /** Requests per second of all workers together, as long as they are answered at once. */
  readonly ratePerSecond: number;
  readonly readShare: number;
  /** The number of keys that all clients write, and their share of all writes. */
  readonly hotKeys: number;
  readonly hotShare: number;
  /** How many applications watch, besides everything else. */
  readonly watchers: number;
  /**
   * The chance that a request is one of the many kinds, on the keys that all clients share.
   */
  readonly mixedChance: number;
  /** The relative weight of each kind. */
  readonly mix: Readonly<Record<ChangeKind, number>>;
  /** Whether one application also restores, compares and saves ranges while they are being deleted. */
  readonly hasLargeDeletes: boolean;
  /** The chance that a put's value has any size up to the largest. */
  readonly largeChance: number;
  /** The chance that a worker continues without a pause. */
  readonly burstChance: number;
  /** The chance that a worker does not wait for its answer, and asks again under the same request id. */
  readonly impatientChance: number;
}
