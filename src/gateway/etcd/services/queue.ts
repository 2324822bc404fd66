import { concatBytes, EMPTY_BYTES, equalBytes, keyAfter, prefixEnd } from "../../../core/base/bytes.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { DEFAULT_TIMEOUT_MS } from "../../../core/base/limits.ts";
import { throughOutages } from "../../../core/calls/outages.ts";
import { mayRead } from "../../../core/kv/access/rights.ts";
import type { TxnStep } from "../../../core/kv/arguments/operation-parts.ts";
import type { OperationOf } from "../../../core/kv/command.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { leaseIdsOf } from "../../../core/kv/lease-id.ts";
import type { EtcdChange } from "../../../core/wire/clients/etcd-page.ts";
import { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import type { KeyValue } from "../../../system/etcd-protocol/messages.generated.ts";
import { randomLeaseId } from "../../../system/etcd-protocol/random-lease-id.ts";
import type { EtcdApi, EtcdCall } from "./service.ts";
import { ALL, recordsOf, View } from "./view.ts";

/** The TTL of the lease that etcd grants when a contender does not specify one. */
const DEFAULT_TTL_MS = 60_000;

/** A contender's place in a queue. */
type ContenderKey = Pick<KeyValue, "key" | "createRevision" | "modRevision" | "lease">;

/** Runs the step if the key's create revision matches. Revision 0 means the key must not exist. */
export function ifCreatedAt(key: Uint8Array, number: number, step: TxnStep): OperationOf<"txn"> {
  const compares = [{ key, target: "create-revision", relation: "=", number } as const];
  return { kind: "txn", compares, steps: [step], otherwise: [] };
}

function ifModifiedAt(key: Uint8Array, number: number, step: TxnStep): OperationOf<"txn"> {
  const compares = [{ key, target: "mod-revision", relation: "=", number } as const];
  return { kind: "txn", compares, steps: [step], otherwise: [] };
}

function canceled(): EtcdError {
  return new EtcdError("Canceled", "context canceled");
}

/**
 * Deletes a contender's key, and returns the store's revision. The delete is conditional on a read, so a call that is delayed
 * past its cancellation cannot release a later acquisition.
 */
export async function unlock(key: Uint8Array, call: EtcdCall): Promise<number> {
  const removal = { kind: "delete", key, previous: false } as const;
  if (call.rights && !mayRead(call.rights, key)) return (await call.port.execute(removal)).revision;
  for (;;) {
    const [record] = recordsOf(await call.port.read({ kind: "get", key }));
    if (call.signal.aborted) throw canceled();
    const { succeeded, revision } = await call.port.execute(
      ifModifiedAt(key, record?.modRevision ?? 0, removal),
    );
    if (succeeded) return revision;
  }
}

/**
 * The wait queue for a lock or election, compatible with the Go `concurrency` package. Each waiter has the key
 * `NAME/LEASE`, with a hexadecimal lease ID, and the oldest key wins. Native kvd locks use a different layout.
 */
export class Queue {
  readonly #keys: KeyInterval;
  readonly #api: EtcdApi;
  readonly #call: EtcdCall;

  constructor(name: Uint8Array, api: EtcdApi, call: EtcdCall) {
    const start = concatBytes([name, Buffer.from("/")]);
    this.#keys = { start, end: prefixEnd(start) };
    this.#api = api;
    this.#call = call;
  }

  /**
   * Joins the queue and waits until no older key remains. An already queued lease keeps its position and is updated
   * with `value`, if given. `revision` is a revision at which it was at the head of the queue.
   *
   * Calls with the same lease share a key, under the rules of `client/locks/claims.ts`.
   */
  async win(lease: bigint, value?: Uint8Array): Promise<ContenderKey & { readonly revision: number }> {
    const place = await this.#join(lease, value);
    try {
      return { ...place, revision: await this.#awaitFirst(place) };
    } catch (error) {
      const port = this.#api.port.with({ rights: this.#call.options.rights });
      // If this fails too, the key expires with its lease.
      await port.execute(this.#leaving(place)).catch(() => undefined);
      throw error;
    }
  }

  /** Deletes the key, unless another call may rely on it. */
  #leaving({ key, createRevision, modRevision }: ContenderKey): OperationOf<"txn"> {
    const removal = ifModifiedAt(key, modRevision, { kind: "delete", key, previous: false });
    if (modRevision === createRevision) return removal;
    const isFirst = {
      range: this.#keys,
      target: "create-revision",
      relation: ">",
      number: createRevision - 1,
    } as const;
    return { kind: "txn", compares: [isFirst], steps: [], otherwise: [removal] };
  }

  /** The oldest key with its value, and the revision at which it was read. */
  async first(): Promise<{ readonly kv: KeyValue | undefined; readonly revision: number }> {
    let oldest: KeyValue | undefined;
    const revision = await this.#visit((kv) => {
      if (oldest === undefined || kv.createRevision < oldest.createRevision) oldest = kv;
    });
    return { kv: oldest && (await this.#get(oldest.key, revision)), revision };
  }

  /** Watches one key, or the whole queue, after a revision. Stops on cancellation or compaction. */
  async *changes(key: Uint8Array | undefined, after: number): AsyncGenerator<EtcdChange, void, undefined> {
    const { options, signal } = this.#call;
    const port = this.#api.port.with({ rights: options.rights, signal });
    const keys = { ...(key ? { start: key, end: keyAfter(key) } : this.#keys), previous: false, waits: true };
    try {
      for (let [from, skip] = [after + 1, 0]; !signal.aborted; ) {
        const poll = () => port.follow({ ...keys, from, skip });
        const page = await throughOutages(poll, this.#api.timers, signal);
        yield* page.changes;
        [from, skip] = [page.next, page.skip];
      }
    } catch (error) {
      if (!hasCode(error, "compacted") && !signal.aborted) throw error;
    }
  }

  async #join(named: bigint, value: Uint8Array | undefined): Promise<ContenderKey> {
    const lease = named || BigInt(randomLeaseId());
    const { leaseId } = leaseIdsOf(lease);
    if (named === 0n) await this.#call.port.execute({ kind: "lease-grant", ttlMs: DEFAULT_TTL_MS, leaseId });
    const key = concatBytes([this.#keys.start, Buffer.from(lease.toString(16))]);
    for (;;) {
      const record = await this.#get(key);
      if (this.#call.signal.aborted) throw canceled();
      const lifetime = { kind: "lease", leaseId } as const;
      const stored = value ?? record?.value ?? EMPTY_BYTES;
      const put = { kind: "put", key, value: stored, previous: false, lifetime } as const;
      // The write may outlast the caller's deadline, because only its result tells `win` which key to remove.
      const timeoutMs = Math.max(this.#call.options.timeoutMs, DEFAULT_TIMEOUT_MS);
      const port = this.#call.port.with({ timeoutMs });
      const { succeeded, revision } = await port.execute(ifModifiedAt(key, record?.modRevision ?? 0, put));
      if (succeeded)
        return { key, createRevision: record?.createRevision ?? revision, modRevision: revision, lease };
    }
  }

  /** A contender keeps its queue position during a cluster outage. */
  async #awaitFirst(place: ContenderKey): Promise<number> {
    const { signal } = this.#call;
    while (!signal.aborted) {
      const look = () => this.#predecessorOf(place);
      const { before, revision } = await throughOutages(look, this.#api.timers, signal);
      if (signal.aborted) break;
      if (before === undefined) return revision;
      for await (const { isPut } of this.changes(before.key, revision)) if (!isPut) break;
    }
    throw canceled();
  }

  /** Each waiter watches only its predecessor, to avoid a thundering herd. Throws if its own key is deleted. */
  async #predecessorOf(
    place: ContenderKey,
  ): Promise<{ readonly before: KeyValue | undefined; readonly revision: number }> {
    let before: KeyValue | undefined;
    let isQueued = false;
    const revision = await this.#visit((item) => {
      const { createRevision } = item;
      isQueued ||= createRevision === place.createRevision && equalBytes(item.key, place.key);
      if (createRevision < place.createRevision && createRevision > (before?.createRevision ?? 0))
        before = item;
    });
    if (!isQueued) throw new EtcdError("Unknown", "mutex: session is expired");
    return { before, revision };
  }

  /** Visits every key in the queue, omitting values. Returns the read revision. */
  async #visit(visit: (item: KeyValue) => void): Promise<number> {
    const { view, revision } = await View.open(this.#call, {
      ...this.#keys,
      revision: 0,
      limit: ALL,
      keysOnly: true,
    });
    for await (const kvs of view.records(true)) kvs.forEach(visit);
    return revision;
  }

  async #get(key: Uint8Array, revision?: number): Promise<KeyValue | undefined> {
    return recordsOf(await this.#call.port.read({ kind: "get", key, ...(revision && { revision }) }))[0];
  }
}
