import { present } from "../../../core/base/assert.ts";
import { concatBytes } from "../../../core/base/bytes.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { DEFAULT_TIMEOUT_MS, RANGE_PAGE_BYTES_MAX, RANGE_PAGE_KEYS_MAX } from "../../../core/base/limits.ts";
import { LOST_PLACE, LockQueue, type QueueStore } from "../../../core/calls/lock-queue.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { textBytes } from "../../../core/kv/key-text.ts";
import { etcdLeaseId, leaseIdsOf } from "../../../core/kv/lease-id.ts";
import { etcdLockKey, queueKeys } from "../../../core/kv/lock-key.ts";
import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import { decode } from "../../../system/etcd-protocol/codec.ts";
import { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import type { KeyValue } from "../../../system/etcd-protocol/messages.generated.ts";
import { randomLeaseId } from "../../../system/etcd-protocol/random-lease-id.ts";
import type { EtcdApi, EtcdCall } from "./service.ts";
import { View, type ViewCall } from "./view.ts";

/** The TTL of the lease that etcd grants when a contender does not specify one. */
const DEFAULT_TTL_MS = 60_000;
const PAGE = { kind: "range", limit: RANGE_PAGE_KEYS_MAX, bytesMax: RANGE_PAGE_BYTES_MAX } as const;

/** The queue of a lock or election, for one call. */
export function queueOf(name: Uint8Array, api: EtcdApi, call: EtcdCall): LockQueue {
  return new LockQueue(queueKeys(name, true), storeOf(api, call));
}

/** Waits for a lock, or with a `value` for an election. A lease that has queued before keeps its place. */
export async function win(
  { name, lease: named, value }: { name: Uint8Array; lease: bigint; value?: Uint8Array },
  api: EtcdApi,
  call: EtcdCall,
) {
  const lease = await leaseOrNew(named, call);
  const { leaseId } = leaseIdsOf(lease);
  const keys = named === 0n ? { key: etcdLockKey(name, lease) } : await unusedKey(name, lease, call);
  try {
    const contender = { ...keys, leaseId, value, signal: call.signal };
    const acquired = await queueOf(name, api, call).acquire(contender);
    return { lease, ...present(acquired, "a wait without an end gets the lock") };
  } catch (error) {
    const isLost = error instanceof KvdError && error.failure.message === LOST_PLACE;
    const failed = isLost ? new EtcdError("Unknown", "mutex: session is expired") : error;
    throw call.signal.aborted ? new EtcdError("Canceled", "context canceled") : failed;
  }
}

/** Grants a lease if the request names none. */
export async function leaseOrNew(named: bigint, { port }: EtcdCall): Promise<bigint> {
  if (named !== 0n) return named;
  const lease = BigInt(randomLeaseId());
  await port.execute({ kind: "lease-grant", ttlMs: DEFAULT_TTL_MS, leaseId: leaseIdsOf(lease).leaseId });
  return lease;
}

/** `Unlock` names only a key, and may arrive late. So a lease that has had etcd's key for this name gets another one. */
async function unusedKey(name: Uint8Array, lease: bigint, { port }: EtcdCall) {
  const key = etcdLockKey(name, lease);
  const { events, revision } = await port.read({ kind: "history", key, before: 0, limit: 1, bytesMax: 1 });
  const aliases = { start: key, end: concatBytes([key, textBytes("/")]) };
  return { key: events.length === 0 ? key : etcdLockKey(name, lease, revision), aliases };
}

export function keyValueOf({ key, record }: RangeItem): KeyValue {
  return { ...record, key, lease: etcdLeaseId(record) };
}

function recordOf({ lease, value, createRevision, modRevision, version }: KeyValue): KeyRecord {
  return { value, createRevision, modRevision, version, ...leaseIdsOf(lease) };
}

function storeOf(api: EtcdApi, call: ViewCall): QueueStore {
  const { port, timers } = api;
  const { rights, timeoutMs } = call.options;
  return {
    timers,
    write: (choice) =>
      call.port
        .with({ timeoutMs: Math.max(timeoutMs, DEFAULT_TIMEOUT_MS) })
        .execute({ kind: "txn", ...choice }),
    detached: () => storeOf(api, { port: port.with({ rights }), options: call.options, memory: call.memory }),
    async read(read) {
      const first = await call.port.read({ ...PAGE, ...read });
      const items: RangeItem[] = [];
      for await (const kvs of new View(call, [{ ...read, revision: first.readAt }], first).records(
        read.keysOnly,
      ))
        items.push(...kvs.map((kv) => ({ key: kv.key, record: recordOf(kv) })));
      return { items, revision: first.readAt };
    },
    async *changes({ start, end }, first, signal) {
      for (let [from, skip] = [first, 0]; !signal.aborted;) {
        const page = await port
          .with({ rights, signal, memory: call.options.memory })
          .follow({ start, end, previous: false, waits: true, from, skip });
        for (const [index, { key, revision, isPut, event }] of page.changes.entries()) {
          const kv = isPut ? decode("Event", event).kv : undefined;
          const endsRevision = (page.changes[index + 1]?.revision ?? page.next) > revision;
          yield { key, revision, endsRevision, record: kv && recordOf(kv) };
        }
        [from, skip] = [page.next, page.skip];
      }
    },
  };
}
