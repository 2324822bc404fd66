// The limits that decide where a page, a batch, a cache or a pass ends. No result may depend on their values, so the
// simulator shrinks them until a short run reaches each one. Limits that are part of the protocol are in `limits.ts`.

import {
  BATCH_BYTES_MAX,
  BATCH_COMMANDS_MAX,
  EVENTS_PAGE_BYTES_MAX,
  EVENTS_PAGE_MAX,
  LEASES_REPLY_MAX,
  RANGE_PAGE_BYTES_MAX,
  RANGE_PAGE_KEYS_MAX,
  SLOT_BYTES_MAX,
  SLOT_KEYS_MAX,
  TXN_OPERATIONS_MAX,
} from "./limits.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

/** A limit that does its own comparisons, so that the simulator can count how often it is reached. */
export class Bound {
  readonly max: number;

  constructor(max: number) {
    this.max = max;
  }

  isReachedBy(amount: number): boolean {
    return amount >= this.max;
  }

  isExceededBy(amount: number): boolean {
    return amount > this.max;
  }
}

/** The values in production. Work is measured in changes scanned, as in `WorkBudget`. */
export const BOUNDS = {
  /** A page of a watch, of a key's history or of a diff. */
  pageEvents: new Bound(EVENTS_PAGE_MAX),
  pageEventBytes: new Bound(EVENTS_PAGE_BYTES_MAX),
  /** The events of one revision that live watches are offered per iteration: as many as a slot usually has. */
  liveEvents: new Bound(SLOT_KEYS_MAX),
  /** The work of all watches that are catching up, per iteration. It takes a few ms. */
  watchWorkPerIteration: new Bound(1_000),
  /** The same for one watch, so that others are not starved. */
  workPerWatch: new Bound(500),
  /** What following a single key's changes may cost before the history is scanned instead. */
  keyLookupWork: new Bound(250),
  /** The watches that one shared scan serves, and about how many events it reads. */
  sharedScanWatches: new Bound(1024),
  sharedScanEvents: new Bound(600),
  /** The rows per summary, at least 2. These hold about 300 deletes of short keys. */
  summaryRows: new Bound(8),
  /** Enough for ten of the largest revisions. A summary takes about 200 bytes, or 4 KB with the longest keys. */
  summaries: new Bound(4096),

  /** A page of a range. */
  pageKeys: new Bound(RANGE_PAGE_KEYS_MAX),
  pageKeyBytes: new Bound(RANGE_PAGE_BYTES_MAX),
  pageLeases: new Bound(LEASES_REPLY_MAX),
  /** The work of all historical reads per iteration. It takes a few ms. */
  readWorkPerIteration: new Bound(4_000),
  /** The same for one read, so that others are not starved. */
  workPerRead: new Bound(1_000),
  /** The historical reads that take turns, each filling a page. The others wait until one of them ends. */
  readsUnderWay: new Bound(16),
  /** The work of one request, which takes well under a second. The client sends further requests for the rest. */
  countWork: new Bound(50_000),
  diffWork: new Bound(50_000),
  usageWork: new Bound(50_000),
  /** The approximate size of a reply about space usage. */
  usageBytes: new Bound(256 * KIB),
  /** Each of the two indexes of the changes that historical reads have scanned. One holds at least 500,000 keys. */
  changeIndexBytes: new Bound(16 * MIB),
  /** The recent slots whose creates and deletes are summed up for counts. Each takes less than 400 bytes. */
  growthSpans: new Bound(4096),

  /** The commands of one slot. */
  batchCommands: new Bound(BATCH_COMMANDS_MAX),
  batchBytes: new Bound(BATCH_BYTES_MAX),
  slotBytes: new Bound(SLOT_BYTES_MAX),
  /** The commands that wait to be proposed. Further ones fail with `overloaded`. */
  queuedCommands: new Bound(16_384),
  /** The slots that all groups apply per iteration. */
  slotsPerIteration: new Bound(64),

  /** The rows that a read of some shards scans per iteration. */
  shardScanRows: new Bound(4_000),
  /** A page of a shard copy is applied in one slot, so its keys bound the pause that a move causes. At most `PAGE_ROWS_MAX`. */
  copyPageKeys: new Bound(1_000),
  /** The last item may exceed this. */
  copyPageBytes: new Bound(MIB),
  /** The changes and results that are scanned for it. */
  copyPageWork: new Bound(8_000),

  /** Each key of a restore needs a nested transaction with one compare and one write. */
  restoreBatchKeys: new Bound(Math.floor(TXN_OPERATIONS_MAX / 3)),
  restoreBatchesInFlight: new Bound(128),

  /** The pages that go with a reply to the gateway stop at this size, or when it has this many unread bytes. */
  portPageBytes: new Bound(MIB),
  /** A long poll ends with the revision that reaches this many changes. */
  pollChanges: new Bound(1_000),
  /** A batch of an etcd watch ends with the revision that reaches this size. Many clients limit messages to 4 MiB. */
  etcdBatchBytes: new Bound(MIB),
  /** Catch-up stops adding batches here. etcd stops after 1,000 revisions, regardless of size. */
  etcdCatchUpChanges: new Bound(500),
  /** etcd's request size limit, at which it also splits a watch response. */
  etcdFragmentBytes: new Bound(1.5 * MIB),
  /** The changes that a feed keeps: several maximum-size pages, so an up-to-date watcher never has to query the node. */
  etcdRecentBytes: new Bound(8 * MIB),
  /** The lists whose counts are cached. An evicted list is recounted. */
  etcdLists: new Bound(1024),
};

export type Bounds = Readonly<typeof BOUNDS>;
