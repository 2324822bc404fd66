import { hasCode, KvdError } from "../../core/base/errors.ts";
import type { Caller } from "../calls/caller.ts";
import type {
  Bytes,
  ChangeOptions,
  GetOptions,
  GrantOptions,
  PutOptions,
  RangeOptions,
  RequestOptions,
  WatchOptions,
  WriteOptions,
} from "../options.ts";
import type {
  DeleteReply,
  GetReply,
  GrantReply,
  PutReply,
  RangePage,
  RevokeReply,
  WatchEvent,
} from "../replies.ts";
import type { QueuePosition } from "./claims.ts";
import { type Contender, contenderInterval, contenderOf } from "./contenders.ts";
import type { Leases } from "./leases.ts";
import type { NewContender } from "./lock-queue.ts";
import type { LockRequests } from "./locks.ts";
import type { ObserveRequests } from "./observe.ts";

/** The client methods that locks use. */
export interface LockClient {
  grantLease(options: GrantOptions): Promise<GrantReply>;
  put(key: Bytes, value: Bytes, options: PutOptions): Promise<PutReply>;
  get(key: Bytes, options: GetOptions): Promise<GetReply>;
  delete(key: Bytes, options: WriteOptions): Promise<DeleteReply>;
  pages(options: RangeOptions): AsyncIterable<RangePage>;
  revokeLease(leaseId: number, options: ChangeOptions): Promise<RevokeReply>;
  watch(options: WatchOptions): AsyncIterable<WatchEvent>;
}

/** Builds the requests of locks and elections on top of a client. */
export function lockRequests(
  client: LockClient,
  { clock, timers }: Caller,
  leases: Leases,
): LockRequests & ObserveRequests {
  return {
    clock,
    timers,
    holdNew: async (ttlMs, options) => {
      const sentMs = clock.nowMs();
      return leases.hold(await client.grantLease({ ...options, ttlMs }), sentMs);
    },
    enqueue: (entry, options) => enqueue(client, entry, options),
    leave: (key, revision, options) => client.delete(key, { ...options, ifRevision: revision }),
    contenders: async (name, options) => {
      const found: Contender[] = [];
      let revision: number | undefined;
      for await (const page of client.pages({ ...options, ...contenderInterval(name) })) {
        revision ??= page.revision;
        for (const item of page.items) {
          const contender = contenderOf(name, item);
          if (contender !== undefined) found.push(contender);
        }
      }
      return { found, revision: revision ?? 0 };
    },
    whenDeleted: (key, from, signal) => whenDeleted(client, { key, from, signal }),
    revoke: (leaseId, options) => client.revokeLease(leaseId, options),
    watch: (options) => client.watch(options),
  };
}

/**
 * Creates the key, or rewrites it if this lease owns it. Taking over another lease's key would jump the
 * queue.
 */
async function enqueue(
  client: LockClient,
  { key, value, leaseId }: NewContender,
  options: RequestOptions,
): Promise<QueuePosition> {
  let before: number | undefined;
  for (;;) {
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

/** If the history has a gap, as after a restore, the key itself tells whether it was deleted meanwhile. */
async function whenDeleted(
  client: LockClient,
  { key, from, signal }: { readonly key: Uint8Array; readonly from: number; readonly signal: AbortSignal },
): Promise<boolean> {
  for (let next = from; ; ) {
    try {
      for await (const event of client.watch({ key, from: next, signal }))
        if (event.kind === "delete") return true;
      return false;
    } catch (error) {
      if (!hasCode(error, "compacted")) throw error;
    }
    try {
      const { record, revision } = await client.get(key, { signal });
      if (record === undefined || record.createRevision >= from) return true;
      next = revision + 1;
    } catch (error) {
      if (!(error instanceof KvdError) || !error.failure.retryable) throw error;
    }
  }
}
