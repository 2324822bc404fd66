import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import { throughOutages } from "../../../client/calls/outages.ts";
import type { WatchOptions } from "../../../client/options.ts";
import type { KeyChange } from "../../../client/replies.ts";
import { concatBytes, equalBytes, keyAfter } from "../../../core/base/bytes.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { leaseIdsOf } from "../../../core/kv/lease-id.ts";
import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import { randomLeaseId } from "../../../system/etcd-protocol/key-value.ts";
import type { Door, DoorCall } from "./service.ts";

/** etcd grants a lease of this length to a contender that names none. */
const DEFAULT_TTL_MS = 60_000;

/** A contender's place in a queue. */
export interface ContenderKey {
  readonly key: Uint8Array;
  readonly createRevision: number;
  readonly lease: bigint;
}

/**
 * The contenders for a lock or an election, laid out as by Go's package `concurrency`. Each has the key `NAME/LEASE`, with
 * the lease's id in hexadecimal, and the oldest key wins. kvd's own locks have another layout.
 */
export class Queue {
  readonly prefix: Uint8Array;
  readonly #door: Door;
  readonly #call: DoorCall;

  constructor(name: Uint8Array, door: Door, call: DoorCall) {
    this.prefix = concatBytes([name, bytesOf("/")]);
    this.#door = door;
    this.#call = call;
  }

  /**
   * Joins the queue, and waits until no older key is left. A lease that is in the queue keeps its place, and gets `value`
   * if there is one. `revision` is one at which the place was first.
   */
  async win(lease: bigint, value?: Uint8Array): Promise<ContenderKey & { readonly revision: number }> {
    const place = await this.#join(lease, value);
    try {
      return { ...place, revision: await this.#awaitFirst(place) };
    } catch (error) {
      const { key, createRevision } = place;
      // If this fails too, the key goes with its lease.
      await this.#call.client
        .txn({ if: [{ key, createRevision }], do: [{ delete: key }] })
        .catch(() => undefined);
      throw error;
    }
  }

  /** The oldest key with its value, and the revision at which it was read. */
  async first(): Promise<{ readonly item: RangeItem | undefined; readonly revision: number }> {
    let oldest: RangeItem | undefined;
    const revision = await this.#visit((item) => {
      if (oldest === undefined || item.record.createRevision < oldest.record.createRevision) oldest = item;
    });
    if (oldest === undefined) return { item: undefined, revision };
    const { record } = await this.#call.client.get(oldest.key, { ...this.#call.options, revision });
    return { item: record && { ...oldest, record }, revision };
  }

  /** The changes of these keys after a revision. They end with the call, or when the history no longer has them. */
  async *changes(
    keys: Pick<WatchOptions, "key" | "prefix">,
    after: number,
  ): AsyncGenerator<KeyChange, void, undefined> {
    const { client, signal } = this.#call;
    try {
      for await (const event of client.watch({ ...keys, from: after + 1, signal }))
        if (event.kind !== "progress") yield event;
    } catch (error) {
      if (!hasCode(error, "compacted")) throw error;
    }
  }

  async #join(named: bigint, value: Uint8Array | undefined): Promise<ContenderKey> {
    const { client, options } = this.#call;
    const lease = named || BigInt(randomLeaseId());
    const { leaseId } = leaseIdsOf(lease);
    if (named === 0n) await client.grantLease({ ...options, ttlMs: DEFAULT_TTL_MS, leaseId });
    const key = concatBytes([this.prefix, bytesOf(lease.toString(16))]);
    for (;;) {
      const { record } = await client.get(key, this.#call.options);
      const createRevision = record?.createRevision ?? 0;
      if (record !== undefined && (value === undefined || equalBytes(value, record.value)))
        return { key, createRevision, lease };
      const put = { if: [{ key, createRevision }], do: [{ put: key, value: value ?? "", leaseId }] };
      const { succeeded, revision } = await client.txn(put, this.#call.options);
      if (succeeded) return { key, createRevision: createRevision || revision, lease };
    }
  }

  /** An outage of the cluster does not cost a contender its place. */
  async #awaitFirst(place: ContenderKey): Promise<number> {
    const { signal } = this.#call;
    while (!signal.aborted) {
      const look = () => this.#predecessorOf(place);
      const { before, revision } = await throughOutages(look, this.#door.timers, signal);
      if (before === undefined) return revision;
      for await (const { kind } of this.changes({ key: before.key }, revision)) if (kind === "delete") break;
    }
    throw new EtcdError("Canceled", "context canceled");
  }

  /** Each contender waits only for the one before it, so a release wakes one. Throws if the place is gone. */
  async #predecessorOf(
    place: ContenderKey,
  ): Promise<{ readonly before: RangeItem | undefined; readonly revision: number }> {
    let before: RangeItem | undefined;
    let isQueued = false;
    const revision = await this.#visit((item) => {
      const { createRevision } = item.record;
      isQueued ||= createRevision === place.createRevision && equalBytes(item.key, place.key);
      if (createRevision < place.createRevision && createRevision > (before?.record.createRevision ?? 0))
        before = item;
    });
    if (!isQueued) throw new EtcdError("Unknown", "mutex: session is expired");
    return { before, revision };
  }

  /** Visits every key of the queue, without its value. Returns the revision at which all of them were read. */
  async #visit(visit: (item: RangeItem) => void): Promise<number> {
    const { client, options } = this.#call;
    const { items, more, revision } = await client.range({ ...options, prefix: this.prefix, keysOnly: true });
    for (const item of items) visit(item);
    const last = items.at(-1);
    if (!more || last === undefined) return revision;
    // "0" follows "/".
    const end = concatBytes([this.prefix.subarray(0, -1), bytesOf("0")]);
    for await (const item of client.scan({
      ...options,
      start: keyAfter(last.key),
      end,
      keysOnly: true,
      revision,
    }))
      visit(item);
    return revision;
  }
}
