import { BOUNDS, Bound, type Bounds } from "../../core/base/bounds.ts";
import type { Trace } from "../trace.ts";
import { SeededRandom } from "./seeded-random.ts";

/** Values that a run of a minute reaches. */
const SMALL: Readonly<Record<keyof Bounds, readonly number[]>> = {
  pageEvents: [1, 2, 5],
  pageEventBytes: [100, 1000],
  liveEvents: [1, 4],
  watchWorkPerIteration: [2, 20],
  workPerWatch: [1, 3, 10],
  keyLookupWork: [1, 30],
  sharedScanWatches: [1, 2],
  sharedScanEvents: [2, 10],
  summaryRows: [2, 3],
  summaries: [1, 2],
  pageKeys: [1, 2, 5],
  pageKeyBytes: [100, 1000],
  pageLeases: [1, 2],
  readWorkPerIteration: [1, 20],
  workPerRead: [1, 10, 40],
  readsUnderWay: [1, 2],
  countWork: [1, 10],
  diffWork: [1, 30],
  usageWork: [30, 300],
  usageBytes: [1, 100],
  changeIndexBytes: [1, 700, 5000],
  growthSpans: [1, 8],
  batchCommands: [1, 2, 4],
  batchBytes: [100, 2000],
  queuedCommands: [2, 8],
  slotsPerIteration: [1, 3],
  shardScanRows: [2, 10],
  copyPageKeys: [2, 20],
  copyPageBytes: [300, 3000],
  copyPageWork: [10, 100],
  restoreBatchKeys: [1, 3],
  restoreBatchesInFlight: [1, 2],
  portPageBytes: [1, 300],
  pollChanges: [1, 3],
  etcdBatchBytes: [1, 500],
  etcdCatchUpChanges: [1, 5],
  etcdFragmentBytes: [1, 500],
  etcdRecentBytes: [1000, 10_000],
  etcdLists: [0, 1],
  slotBytes: [100, 1000],
};

export const BOUND_NAMES = Object.keys(SMALL) as readonly (keyof Bounds)[];

/** The fraction of the limits that a seed shrinks. One small limit can hide another, and some cases need several. */
const SHARES = [0, 0.2, 0.5, 0.8];

/** The limits of a seed's nodes, clients and gateways. They count in the trace how often they are reached. */
export function drawBounds(seed: number, trace: Trace): Bounds {
  // The draws are separate from the seed's other ones, so that a new limit changes only the runs that reach it.
  const random = new SeededRandom(~seed);
  const share = random.pick(SHARES);
  const bounds = { ...BOUNDS };
  const small = BOUND_NAMES.filter(() => random.isLucky(share));
  for (const name of BOUND_NAMES) {
    const max = small.includes(name) ? random.pick(SMALL[name]) : BOUNDS[name].max;
    bounds[name] = new CountedBound(max, () => trace.count(`limit:${name}`));
  }
  return bounds;
}

/** The limits that differ from production. */
export function boundsText(bounds: Bounds): string {
  const small = BOUND_NAMES.filter((name) => bounds[name].max !== BOUNDS[name].max);
  return small.map((name) => `${name}=${bounds[name].max}`).join(" ");
}

class CountedBound extends Bound {
  readonly #onReached: () => void;

  constructor(max: number, onReached: () => void) {
    super(max);
    this.#onReached = onReached;
  }

  override isReachedBy(amount: number): boolean {
    return this.#counted(super.isReachedBy(amount));
  }

  override isExceededBy(amount: number): boolean {
    return this.#counted(super.isExceededBy(amount));
  }

  #counted(isReached: boolean): boolean {
    if (isReached) this.#onReached();
    return isReached;
  }
}
