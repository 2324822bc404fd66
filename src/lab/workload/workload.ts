import type { ChangeKind } from "./drawn-change.ts";

/** The client workload of a seed. Probabilities range from 0 to 1. */
export interface Workload {
  readonly clients: number;
  readonly workersPerClient: number;
  /** The total request rate of all workers, assuming immediate responses. */
  readonly ratePerSecond: number;
  readonly readShare: number;
  /** The number of keys that all clients write, and their share of all writes. */
  readonly hotKeys: number;
  readonly hotShare: number;
  /** The number of applications that also run a watch. */
  readonly watchers: number;
  /** The probability that a request is drawn from `mix` and targets the shared keys. */
  readonly mixedChance: number;
  /** The relative weight of each kind. */
  readonly mix: Readonly<Record<ChangeKind, number>>;
  /** Whether one application also restores, compares and saves ranges while they are being deleted. */
  readonly hasLargeDeletes: boolean;
  /** The probability that a put's value can be any size up to the maximum. */
  readonly largeChance: number;
  /** The probability that a worker continues without pausing. */
  readonly burstChance: number;
  /** The probability that a worker gives up waiting and retries with the same request id. */
  readonly impatientChance: number;
}
