// The queue behind every lock and election. Each contender has an entry, a key attached to its lease, and the oldest entry holds
// the lock. An entry's identity is its creation revision, which is also the fencing token. A waiter watches only its predecessor.
//
// Requests with the same lease share an entry, and may run in any order on different nodes: one that its client has abandoned
// can resume after the retry. Three rules keep a request that gives up from removing an entry that another has reported as held.
//
// 1. A request that finds the entry rewrites it, unless it only confirms an entry that was rewritten before.
// 2. A request that gives up removes the entry only if it is still the last writer,
// 3. and only if its write created the entry, or an older entry remains. In neither case can a report have preceded.
//
// etcd's clients never clean up after a failed call. Its API therefore reports a lock only as the entry's last writer. So its
// requests may also remove an entry that they rewrote behind an older one, because no report can have followed.

import { EMPTY_BYTES, equalBytes, keyAfter } from "../base/bytes.ts";
import { conditionFailed, failure, hasCode, KvdError } from "../base/errors.ts";
import type { Timers } from "../base/seams.ts";
import { keyAccess } from "../kv/access/key-access.ts";
import type { Choice, Compare, TxnStep } from "../kv/arguments/operation-parts.ts";
import type { KeyInterval, KeyRecord } from "../kv/key-record.ts";
import { keyText, shownKey } from "../kv/key-text.ts";
import { isQueued, type QueueKeys } from "../kv/lock-key.ts";
import type { RangeItem } from "../wire/reply-messages.ts";
import type { RequestOf } from "../wire/request-messages.ts";
import { pauseForOutage, throughOutages } from "./outages.ts";

/** The message of `lease_not_found` for an entry that is gone. */
export const LOST_PLACE = "the lease has lost its place in the queue: it has ended, or its key was deleted";
const KEPT = { kind: "kept", newTtlMs: 0 } as const;

export type QueueRead = KeyInterval & Pick<RequestOf<"range">, "keysOnly" | "revision" | "queue">;
export interface QueueChange {
  readonly key: Uint8Array;
  /** Undefined for a delete. */
  readonly record: KeyRecord | undefined;
  readonly revision: number;
  readonly endsRevision: boolean;
}

/** How a queue reaches the store. Everything rejects with a KvdError. */
export interface QueueStore {
  readonly timers: Timers;
  /** Reads keys of one state. */
  read(read: QueueRead): Promise<{ readonly items: readonly RangeItem[]; readonly revision: number }>;
  /** Runs a transaction. It outlasts the caller, because only its result tells which entry to remove. */
  write(choice: Choice): Promise<{ readonly succeeded: boolean; readonly revision: number }>;
  /** The same store, for cleaning up after the caller has gone. */
  detached(): QueueStore;
  /** The changes from a revision on, until `signal` fires. */
  changes(keys: KeyInterval, from: number, signal: AbortSignal): AsyncIterable<QueueChange>;
  /** Throws if a wait must end rather than outlast this outage. */
  onOutage?(error: KvdError): void;
}

export interface Contender {
  /** The key of a new entry. */
  readonly key: Uint8Array;
  /** Where the lease may have an entry already, if not only at `key`. */
  readonly aliases?: KeyInterval;
  readonly leaseId: number;
  /** Undefined keeps the value of an existing entry. */
  readonly value: Uint8Array | undefined;
  /** The caller has granted the lease for this request, notices its end, and revokes it unless it gets the lock. */
  readonly ownsLease?: boolean;
  /** Fires when the caller has given up. The request then rejects. */
  readonly signal: AbortSignal;
  /** Fires when the caller stops waiting, and wants the lock only if it is free. */
  readonly waitEnded?: AbortSignal | undefined;
  readonly onQueued?: () => void;
}

/** An entry, and a revision at which it was first in its queue. */
export interface Acquired {
  readonly key: Uint8Array;
  readonly token: number;
  readonly revision: number;
}

/** An entry as a request has last written it. */
interface Entry extends Acquired {
  readonly isUnreported: boolean;
}

/** The queue of one lock, as one caller reaches it. It keeps no state. */
export class LockQueue {
  readonly #keys: QueueKeys;
  readonly #store: QueueStore;

  constructor(keys: QueueKeys, store: QueueStore) {
    this.#keys = keys;
    this.#store = store;
  }

  /**
   * Joins the queue, and waits for the lock through outages. Returns undefined if another has it when the wait ends. Rejects
   * with `lease_not_found` if the entry is lost. After an outcome that is `unknown`, the entry may stay until its lease ends.
   */
  async acquire(contender: Contender): Promise<Acquired | undefined> {
    // An attempt that cannot succeed leaves no trace.
    if (contender.waitEnded?.aborted && (await this.#isTakenFrom(contender.key))) return undefined;
    const entry = await this.#join(contender);
    contender.onQueued?.();
    const done = new AbortController();
    try {
      return await this.#await(contender, entry, done.signal);
    } catch (error) {
      if (!contender.ownsLease)
        await new LockQueue(this.#keys, this.#store.detached()).#leave(entry).catch(() => undefined);
      throw error;
    } finally {
      done.abort();
    }
  }

  /** Reports the lock for a key that has queued before. Undefined while it waits. Rejects like `acquire` if it has no entry. */
  async confirm(key: Uint8Array): Promise<Acquired | undefined> {
    const [own] = (await this.#read(keyAccess("read", key))).entries;
    const token = own?.record.createRevision ?? 0;
    const { older, revision } = await this.#place(key, token);
    if (older.length > 0) return undefined;
    if (own?.record.version !== 1) return { key, token, revision };
    // A full store must not cost a holder its lock.
    return this.#rewrite(key, token).catch((error: unknown) =>
      hasCode(error, "no_space") ? { key, token, revision } : Promise.reject(error),
    );
  }

  async #rewrite(key: Uint8Array, token: number): Promise<Acquired> {
    const step: TxnStep = { kind: "update", key, value: undefined, previous: false, lifetime: KEPT };
    const { succeeded, revision } = await this.#store.write(when([is(key, "create-revision", token)], step));
    if (!succeeded) throw lostPlace();
    return { key, token, revision };
  }

  /** All entries with their values, the holder first. */
  entries(revision?: number) {
    return this.#read(this.#keys, { keysOnly: false, ...(revision && { revision }) });
  }

  /** The holder with its value. */
  async holder(): Promise<{ readonly holder: RangeItem | undefined; readonly revision: number }> {
    const { entries, revision } = await this.#around(0);
    return { holder: await this.#withValue(entries[0], revision), revision };
  }

  /**
   * Yields the holder now, and whenever it changes or is rewritten, until `signal` fires. It may skip changes after a gap in the
   * history. An outage ends it only before the first holder, and only unless it `isPatient`.
   */
  async *holders(
    signal: AbortSignal,
    isPatient: boolean,
  ): AsyncGenerator<{ holder: RangeItem | undefined; revision: number }> {
    let told: number | undefined;
    while (!signal.aborted) {
      try {
        for await (const { first, revision } of this.#firstEntries(signal)) {
          if (told === (first?.record.modRevision ?? 0)) continue;
          const holder = await this.#withValue(first, revision);
          told = first?.record.modRevision ?? 0;
          yield { holder, revision };
        }
      } catch (error) {
        if (signal.aborted) return;
        if (hasCode(error, "compacted")) continue;
        const isOutage = error instanceof KvdError && error.failure.retryable;
        if (!isOutage || !(isPatient || told !== undefined)) throw error;
        this.#store.onOutage?.(error);
        await pauseForOutage(this.#store.timers, signal);
      }
    }
  }

  /** Waits until an entry that existed at `revision` has left the queue. Returns false if `signal` fires first. */
  async whenGone({ key, token, revision }: Acquired, signal: AbortSignal): Promise<boolean> {
    const only = keyAccess("read", key);
    const isThere = (record?: KeyRecord) =>
      record?.createRevision === token && isQueued(this.#keys, key, record);
    const watch = async (): Promise<boolean> => {
      for (;;) {
        try {
          for await (const { record } of this.#store.changes(only, revision + 1, signal))
            if (!isThere(record)) return true;
          return false;
        } catch (error) {
          if (!hasCode(error, "compacted")) throw error;
        }
        // The history has a gap, as after a restore.
        const now = await this.#read(only);
        if (!isThere(now.entries[0]?.record)) return true;
        revision = now.revision;
      }
    };
    return this.#throughOutages(watch, signal).catch(
      (error: unknown) => !signal.aborted && Promise.reject(error),
    );
  }

  async #isTakenFrom(key: Uint8Array): Promise<boolean> {
    if ((await this.#around(0)).entries.length === 0) return false;
    return (await this.#read(keyAccess("read", key))).entries.length === 0;
  }

  async #join(contender: Contender): Promise<Entry> {
    const { key: newKey, aliases, leaseId, value, signal } = contender;
    const put = { previous: false, lifetime: { kind: "lease", leaseId } } as const;
    const range = aliases ?? { start: newKey, end: keyAfter(newKey) };
    for (let own: RangeItem | undefined, holder: RangeItem | undefined; ;) {
      throwIfAborted(signal);
      const key = own?.key ?? newKey;
      const { succeeded, revision } = await this.#store.write(
        own
          ? when([is(key, "mod-revision", own.record.modRevision), ...remains(holder)], {
              kind: "update",
              key,
              value,
              ...put,
            })
          : when([{ ...(aliases ? { range } : { key }), target: "exists", exists: false }], {
              kind: "put",
              key,
              value: value ?? EMPTY_BYTES,
              ...put,
            }),
      );
      const token = own?.record.createRevision ?? revision;
      if (succeeded) return { key, token, revision, isUnreported: !own || holder !== undefined };
      [own] = (await this.#store.read({ ...range, keysOnly: true })).items;
      // Such a key would be older than its place in the queue, so it could displace the holder.
      if (own !== undefined && own.record.leaseId !== leaseId) {
        const message = `${shownKey(own.key)} exists without this lease; delete it, or use another lease`;
        throw new KvdError(conditionFailed({ kind: "revision", revision: own.record.modRevision }, message));
      }
      const [first] = this.#keys.isEtcd ? (await this.#around(0)).entries : [];
      holder = first && first.record.createRevision < (own?.record.createRevision ?? 0) ? first : undefined;
    }
  }

  async #await(contender: Contender, entry: Entry, done: AbortSignal): Promise<Acquired | undefined> {
    const { signal, waitEnded, ownsLease } = contender;
    const { key, token } = entry;
    const lost = new AbortController();
    for (let isWatched = ownsLease; ; isWatched = true) {
      const { own, older, revision } = await this.#throughOutages(() => this.#place(key, token), signal);
      throwIfAborted(signal);
      const [before, isLastWriter] = [older.at(-1), own.record.modRevision === entry.revision];
      if (before === undefined)
        return isLastWriter || !this.#keys.isEtcd ? { key, token, revision } : this.#rewrite(key, token);
      if (waitEnded?.aborted) {
        // An entry that has become the first takes the lock, because others may have been told that it is taken.
        if (!isLastWriter || (await this.#store.write(removal(entry, older[0]))).succeeded) return undefined;
        continue;
      }
      // If this watch fails, the next look at the queue shows whether the entry exists.
      if (!isWatched)
        this.whenGone(entry, done).then(
          (isGone) => isGone && lost.abort(),
          () => undefined,
        );
      const woken = AbortSignal.any([signal, lost.signal, ...(waitEnded ? [waitEnded] : [])]);
      await this.whenGone({ key: before.key, token: before.record.createRevision, revision }, woken);
    }
  }

  async #leave(entry: Entry): Promise<void> {
    if (entry.isUnreported) return void (await this.#store.write(removal(entry)));
    for (;;) {
      const { own, older } = await this.#place(entry.key, entry.token);
      if (older.length === 0 || own.record.modRevision !== entry.revision) return;
      if ((await this.#store.write(removal(entry, older[0]))).succeeded) return;
    }
  }

  async #place(key: Uint8Array, token: number) {
    const { entries, revision } = await this.#around(token);
    const own = entries.find((one) => one.record.createRevision === token && equalBytes(one.key, key));
    if (own === undefined) throw lostPlace();
    return { own, older: entries.filter(({ record }) => record.createRevision < token), revision };
  }

  /** At least the holder, the entry with this token, and its predecessor. A node with an index sends no others. */
  #around(token: number) {
    return this.#read(this.#keys, { queue: { token, isEtcd: this.#keys.isEtcd } });
  }

  async #read({ start, end }: KeyInterval, how?: Partial<QueueRead>) {
    const { items, revision } = await this.#store.read({ start, end, keysOnly: true, ...how });
    const entries = items.filter(({ key, record }) => isQueued(this.#keys, key, record));
    return {
      entries: entries.sort((left, right) => left.record.createRevision - right.record.createRevision),
      revision,
    };
  }

  async #withValue(entry: RangeItem | undefined, revision: number): Promise<RangeItem | undefined> {
    return (
      entry && (await this.#read(keyAccess("read", entry.key), { keysOnly: false, revision })).entries[0]
    );
  }

  /** The first entry now, and after each revision that changes the queue. */
  async *#firstEntries(signal: AbortSignal) {
    const { entries, revision } = await this.#read(this.#keys);
    // A map keeps the order of insertion, which is that of creation.
    const queue = new Map(entries.map((entry) => [keyText(entry.key), entry]));
    yield { first: entries[0], revision };
    for await (const { key, record, ...change } of this.#store.changes(this.#keys, revision + 1, signal)) {
      if (record === undefined || !isQueued(this.#keys, key, record)) queue.delete(keyText(key));
      // An older key has been attached to the lease in its name.
      else if (record.version > 1 && !queue.has(keyText(key))) return;
      else queue.set(keyText(key), { key: Uint8Array.from(key), record: { ...record, value: EMPTY_BYTES } });
      if (change.endsRevision) yield { first: queue.values().next().value, revision: change.revision };
    }
  }

  #throughOutages<Answer>(request: () => Promise<Answer>, signal: AbortSignal): Promise<Answer> {
    return throughOutages(request, this.#store.timers, signal, this.#store.onOutage);
  }
}

/** Compares a property of a key with a number. Revision 0 stands for an absent key. */
export function is(
  key: Uint8Array,
  target: "create-revision" | "mod-revision" | "lease",
  number: number,
): Compare {
  return { key, target, relation: "=", number };
}

/** A transaction of one step. */
export function when(compares: readonly Compare[], step: TxnStep): Choice {
  return { compares, steps: [step], otherwise: [] };
}

/** Removes an entry that nobody has written since, and if `behind` is given, only while that entry is still in the queue. */
function removal({ key, revision }: Entry, behind?: RangeItem): Choice {
  return when([is(key, "mod-revision", revision), ...remains(behind)], {
    kind: "delete",
    key,
    previous: false,
  });
}

function remains(entry: RangeItem | undefined): Compare[] {
  if (entry === undefined) return [];
  const { createRevision, leaseId } = entry.record;
  return [is(entry.key, "create-revision", createRevision), is(entry.key, "lease", leaseId)];
}

function throwIfAborted(signal: AbortSignal): void {
  if (signal.aborted) throw new KvdError(failure("timeout", "not_applied", "aborted by the caller"));
}

function lostPlace(): KvdError {
  return new KvdError(failure("lease_not_found", "not_applied", LOST_PLACE));
}
