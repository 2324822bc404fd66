import { hasCode } from "../../core/base/errors.ts";
import { throughOutages } from "../../core/calls/outages.ts";
import type { TxnRequest } from "../arguments/txn.ts";
import type { Caller } from "../calls/caller.ts";
import type {
  Bytes,
  ChangeOptions,
  GetOptions,
  GrantOptions,
  PutOptions,
  RangeOptions,
  ReadOptions,
  RequestOptions,
  WatchOptions,
  WriteOptions,
} from "../options.ts";
import type {
  DeleteReply,
  GetReply,
  GrantReply,
  LeaseReply,
  PutReply,
  RangePage,
  RevokeReply,
  TxnReply,
  WatchEvent,
} from "../replies.ts";
import type { QueuePosition } from "./claims.ts";
import { type Contender, contenderInterval, contenderOf, inOrder, isContending } from "./contenders.ts";
import type { Leases } from "./leases.ts";
import type { Contenders, NewContender } from "./lock-queue.ts";
import type { LockRequests } from "./locks.ts";
import type { ObserveRequests } from "./observe.ts";

/** Other locks under the same name can make a conditional put fail repeatedly. */
const TRIES_MAX = 4;

/** The client methods that locks use. */
export interface LockClient {
  grantLease(options: GrantOptions): Promise<GrantReply>;
  put(key: Bytes, value: Bytes, options: PutOptions): Promise<PutReply>;
  get(key: Bytes, options: GetOptions): Promise<GetReply>;
  delete(key: Bytes, options: WriteOptions): Promise<DeleteReply>;
  txn(request: TxnRequest, options: ChangeOptions): Promise<TxnReply>;
  lease(leaseId: number, options: RequestOptions): Promise<LeaseReply>;
  pages(options: RangeOptions): AsyncIterable<RangePage>;
  revokeLease(leaseId: number, options: ChangeOptions): Promise<RevokeReply>;
  watch(options: WatchOptions): AsyncIterable<WatchEvent>;
}

/** Implements lock and election requests on top of a client. */
export function lockRequests(
  client: LockClient,
  { clock, timers }: Caller,
  leases: Leases,
): LockRequests & ObserveRequests {
  return {
    clock,
    timers,
    isClosed: () => leases.isClosed,
    holdNew: async (ttlMs, options) => {
      const sentMs = clock.nowMs();
      return leases.hold(await client.grantLease({ ...options, ttlMs }), sentMs);
    },
    enqueue: (entry, options) => enqueue(client, entry, options),
    remove: (key, options) => client.delete(key, options),
    enqueueIfFree: (name, entry, options) => enqueueIfFree(client, name, entry, options),
    contenders: (name, options) => contendersOf(client, name, options),
    whenDeleted: (key, from, signal) =>
      throughOutages(
        () => whenDeleted(client, { key, from, signal }),
        timers,
        signal,
        (error) => {
          if (leases.isClosed) throw error;
        },
      ).catch((error: unknown) => (signal.aborted ? false : Promise.reject(error))),
    revoke: (leaseId, options) => client.revokeLease(leaseId, options),
    watch: (options) => client.watch(options),
  };
}

async function contendersOf(
  client: LockClient,
  name: Uint8Array,
  options: ReadOptions & { readonly keysOnly?: true },
): Promise<Contenders> {
  const found: Contender[] = [];
  let first: RangePage | undefined;
  for await (const page of client.pages({ ...options, ...contenderInterval(name) })) {
    first ??= page;
    for (const item of page.items) {
      const contender = contenderOf(name, item);
      if (contender !== undefined) found.push(contender);
    }
  }
  const revision = first?.revision ?? 0;
  if (!first?.more) return { found, revision, heldAt: revision };
  // Contenders can leave between two pages. The oldest that still exists after the last page is the holder.
  const { keysOnly: _, ...reading } = options;
  const queue = inOrder(found);
  for (const [index, { key, token }] of queue.entries()) {
    const { record, revision: heldAt } = await client.get(key, reading);
    if (record?.createRevision === token) return { found: queue.slice(index), revision, heldAt };
  }
  return { found: [], revision, heldAt: revision };
}

/**
 * Creates the key only while the queue is empty. A non-blocking caller must not be queued, or others could mistake it
 * for the holder. In edge cases this falls back to joining the queue, which also detects an expired lease.
 */
async function enqueueIfFree(
  client: LockClient,
  name: Uint8Array,
  entry: NewContender,
  options: RequestOptions,
): Promise<QueuePosition | undefined> {
  const { key, value, leaseId } = entry;
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const { found, revision } = await contendersOf(client, name, { ...options, keysOnly: true });
    if (found.some((contender) => contender.leaseId === leaseId)) break;
    if (found.length > 0)
      return (await client.lease(leaseId, options)).lease ? undefined : enqueue(client, entry, options);
    const noNewKey = { range: contenderInterval(name), createRevision: revision + 1, is: "<" } as const;
    entry.check();
    try {
      const reply = await client.txn(
        { if: [noNewKey, { key, exists: false }], do: [{ put: key, value, leaseId }] },
        options,
      );
      if (reply.succeeded) return { token: reply.revision, revision: reply.revision };
    } catch (error) {
      // Old clusters do not support range comparisons, and very large ranges are always rejected.
      if (!hasCode(error, "bad_request") && !hasCode(error, "too_large") && !hasCode(error, "cross_shard"))
        throw error;
      break;
    }
  }
  return enqueue(client, entry, options);
}

/**
 * Creates the key, or rewrites it if this lease owns it. Taking over another lease's key would jump the
 * queue.
 */
async function enqueue(
  client: LockClient,
  { key, value, leaseId, check }: NewContender,
  options: RequestOptions,
): Promise<QueuePosition> {
  let before: number | undefined;
  for (;;) {
    check();
    try {
      const condition = before === undefined ? { ifAbsent: true } : { ifRevision: before };
      const reply = await client.put(key, value, { ...options, ...condition, leaseId });
      return { token: reply.createRevision, revision: reply.revision };
    } catch (error) {
      if (!hasCode(error, "condition_failed")) throw error;
      const { record } = await client.get(key, options);
      if (record !== undefined && record.leaseId !== leaseId) throw error;
      before = record?.modRevision;
    }
  }
}

/** If the history has a gap, e.g. after a restore, reads the key to check whether it was deleted. */
async function whenDeleted(
  client: LockClient,
  { key, from, signal }: { readonly key: Uint8Array; readonly from: number; readonly signal: AbortSignal },
): Promise<boolean> {
  for (let next = from; ; ) {
    try {
      for await (const event of client.watch({ key, from: next, signal }))
        if (event.kind === "delete" || (event.kind === "put" && !isContending(event))) return true;
      return false;
    } catch (error) {
      if (!hasCode(error, "compacted")) throw error;
    }
    const { record, revision } = await client.get(key, { signal });
    if (record === undefined || record.createRevision >= from || !isContending({ key, record })) return true;
    next = revision + 1;
  }
}
