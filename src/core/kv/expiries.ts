import { assert } from "../base/assert.ts";
import { EMPTY_BYTES } from "../base/bytes.ts";
import { EXPIRY_BYTES, KEY_BYTES_MAX, PRINCIPALS_MAX, SHORT_NAME_BYTES } from "../base/limits.ts";
import { keyText, textBytes } from "./key-text.ts";
import { SortedList } from "./sorted-list.ts";
import type { Expiry, ExpiryRow, ExpiryRows, Lease, LeaseRow, StateRow } from "./state.ts";

/** A key with a TTL, or a lease, and the cluster time at which it expires. */
export type Due = TimedKey | Pick<HeldLease, "kind" | "atMs" | "id">;

interface TimedKey {
  readonly kind: "key";
  readonly atMs: number;
  readonly text: string;
}

interface LeasedKey {
  readonly leaseId: number;
  readonly text: string;
}

interface HeldLease {
  readonly kind: "lease";
  readonly atMs: number;
  readonly id: number;
  readonly ttlMs: number;
  readonly owner: string | undefined;
  readonly wideLeaseId: string | undefined;
  readonly grantRevision: number;
  /** The last predicate that all of the lease's keys satisfied. */
  passed: KeyTest | undefined;
}

export type KeyTest = (key: Uint8Array) => boolean;

/** Leases and TTLs up to this duration are renewed too often to record in the side log. */
export const BRIEF_TTL_MS = 60_000;

/**
 * The in-memory table of leases and key expiries. Each has one small object, which is in two sorted lists, and which a
 * change replaces. Expiry order depends only on the rows, so it is preserved when the table is rebuilt.
 */
export class Expiries {
  readonly #keys = new SortedList<{ readonly text: string }, TimedKey | LeasedKey>(
    (left, right) => left.text < right.text,
  );
  #leases = new SortedList<{ readonly id: number }, HeldLease>((left, right) => left.id < right.id);
  #leased = new SortedList(isAttachedBefore);
  readonly #due = new SortedList(endsBefore);
  /** Keys that became due while their shard was moving. */
  readonly #suspended = new Set<Due>();
  /** All leases of a principal share one string. */
  readonly #owners = new Map<string | undefined, string | undefined>();
  readonly #changedKeys = new Set<string>();
  readonly #changedLeases = new Set<number>();
  /** IDs of the leases, and names of the keys, whose changes must be written to the side log. */
  readonly #notable = new Set<number | string>();
  #keyBytes = 0;

  constructor(recovered?: ExpiryRows) {
    for (const { id, lease } of recovered?.leases() ?? []) this.#holdLease(id, lease);
    for (const { key, expiry } of recovered?.expiries() ?? []) this.#holdKey(keyText(key), expiry);
  }

  /** Number of expiring keys. */
  get keyCount(): number {
    return this.#keys.size;
  }

  get leaseCount(): number {
    return this.#leases.size;
  }

  /** Total number of leases and expiring keys. */
  get size(): number {
    return this.#keys.size + this.#leases.size;
  }

  /** What the table counts against `EXPIRIES_BYTES_MAX`. */
  get bytes(): number {
    return this.#keyBytes + EXPIRY_BYTES * this.#leases.size;
  }

  /** By how much `bytes` grows if these keys expire. An empty one stands for a lease. They need not be valid. */
  growthBy(keys: readonly Uint8Array[]): number {
    const isNew = (key: Uint8Array): boolean => key.length > KEY_BYTES_MAX || !this.of(keyText(key));
    return keys.reduce((sum, key) => sum + (isNew(key) ? expiryBytes(key) : 0), 0);
  }

  /** The leases and their keys as they are now, for a read that pauses. */
  copyLeases(): Pick<Expiries, "leasesFrom" | "keysHeld" | "keysOf"> {
    const copy = new Expiries();
    [copy.#leases, copy.#leased] = [this.#leases.copy(), this.#leased.copy()];
    return copy;
  }

  /** Frees a table that a snapshot replaces, because two full ones do not fit in memory. */
  release(): void {
    for (const list of [this.#keys, this.#leases, this.#leased, this.#due]) list.clear();
  }

  /** Returns a key's expiry, or undefined for a permanent key. */
  of(text: string): Expiry | undefined {
    const held = this.#keys.get({ text });
    if (held === undefined) return undefined;
    return "atMs" in held ? { kind: "ttl", expiresMs: held.atMs } : { kind: "lease", leaseId: held.leaseId };
  }

  set(text: string, expiry: Expiry | undefined): void {
    const before = this.#keys.get({ text });
    if (before === undefined && expiry === undefined) return;
    this.#changedKeys.add(text);
    if (before !== undefined) {
      this.#keyBytes -= expiryBytes(text);
      if (!("atMs" in before)) this.#leased.delete(before);
      else if (!this.#suspended.delete(before)) this.#due.delete(before);
    }
    if (expiry === undefined) this.#keys.delete({ text });
    else this.#holdKey(before?.text ?? text, expiry);
  }

  /** Sets a key's expiration time without changing its record. */
  touch(text: string, expiresMs: number, timeMs: number): void {
    const before = this.of(text);
    const isBrief = before?.kind === "ttl" && Math.max(before.expiresMs, expiresMs) <= timeMs + BRIEF_TTL_MS;
    if (!isBrief) this.#notable.add(text);
    this.set(text, { kind: "ttl", expiresMs });
  }

  /** Returns the lease, even if it has expired. */
  lease(id: number): Lease | undefined {
    const held = this.#leases.get({ id });
    return held && leaseOf(held);
  }

  /** Returns the lease unless it has expired by cluster time `timeMs`. */
  aliveLease(id: number, timeMs: number): Lease | undefined {
    const lease = this.lease(id);
    return lease !== undefined && timeMs < lease.expiresMs ? lease : undefined;
  }

  setLease(id: number, lease: Lease, grantRevision?: number): void {
    const before = this.#leases.get({ id });
    if (before !== undefined) this.#due.delete(before);
    this.#holdLease(id, lease, before, grantRevision);
    const isRenewal = before !== undefined && lease.expiresMs > 0 && lease.owner === before.owner;
    if (!isRenewal || lease.ttlMs > BRIEF_TTL_MS) this.#notable.add(id);
    this.#changedLeases.add(id);
  }

  /** 0 if this process has not applied the grant. The revision is not stored, so no row and no result may depend on it. */
  grantRevision(id: number): number {
    return this.#leases.get({ id })?.grantRevision ?? 0;
  }

  postponeLeases(byMs: number): void {
    for (const { id, lease } of this.copyLeases().leasesFrom(0, 0))
      this.setLease(id, { ...lease, expiresMs: lease.expiresMs + byMs });
  }

  /** Removes a lease that has no keys left. */
  removeLease(id: number): void {
    const held = this.#leases.get({ id });
    assert(held !== undefined && this.keysHeld(id) === 0, "I25: a lease ends after its keys");
    this.#leases.delete(held);
    this.#due.delete(held);
    this.#notable.add(id);
    this.#changedLeases.add(id);
  }

  /** The number of keys attached to a lease. */
  keysHeld(leaseId: number): number {
    return this.#leased.count({ leaseId, text: "" }, { leaseId: leaseId + 1, text: "" });
  }

  /** Their total length. */
  keyBytesHeld(id: number): number {
    return this.#textsOf(id).reduce((sum, text) => sum + text.length, 0);
  }

  /** Whether all of a lease's keys satisfy a pure predicate. Repeating the same check takes constant time. */
  holdsOnly(id: number, test: KeyTest): boolean {
    const held = this.#leases.get({ id });
    if (held === undefined || held.passed === test) return true;
    if (!this.keysOf(id).every(test)) return false;
    held.passed = test;
    return true;
  }

  /** Yields the keys attached to a lease, in key order. */
  keysOf(id: number, after: Uint8Array = EMPTY_BYTES): IteratorObject<Uint8Array> {
    return this.#textsOf(id, `${keyText(after)}\0`).map(textBytes);
  }

  /** Yields the leases still alive at `timeMs`, in ascending order starting at `from`. */
  *leasesFrom(from: number, timeMs: number): Generator<{ readonly id: number; readonly lease: Lease }> {
    for (const held of this.#leases.from({ id: from }))
      if (timeMs < held.atMs) yield { id: held.id, lease: leaseOf(held) };
  }

  /** The lease or key that expires next. */
  get first(): Due | undefined {
    return this.#due.first;
  }

  /** What expires by this cluster time, in the order in which it does. */
  *dueBy(byMs: number): Generator<Due> {
    for (const due of this.#due.from({ kind: "lease", atMs: 0, id: 0 })) {
      if (!isDue(due, byMs)) return;
      yield due;
    }
  }

  /** Takes the first entry, which is a key, out of the queue until `resume`. */
  suspendFirst(): void {
    const due = this.#due.first;
    assert(due?.kind === "key", "only a key moves with its shard");
    this.#due.delete(due);
    this.#suspended.add(due);
  }

  resume(): void {
    for (const due of this.#suspended) this.#due.set(due);
    this.#suspended.clear();
  }

  /** Whether a lease holds a key whose text starts with `prefix`. */
  hasLeasedKey(prefix: string): boolean {
    return this.#leased.from({ leaseId: 0, text: "" }).some(({ text }) => text.startsWith(prefix));
  }

  /** Returns the rows changed since the last call. */
  takeRows(): StateRow[] {
    if (this.#changedLeases.size + this.#changedKeys.size === 0) return [];
    assert(
      this.#due.size + this.#suspended.size === this.size - this.#leased.size,
      "I25: each lease and each key with a TTL is due once",
    );
    assert(this.#keyBytes >= EXPIRY_BYTES * this.#keys.size, "each expiring key counts against the limit");
    return [...this.#take(this.#changedLeases), ...this.#take(this.#changedKeys)];
  }

  /** Returns the changed rows that belong in the side log. */
  takeNotableRows(): (LeaseRow | ExpiryRow)[] {
    return this.#notable.size === 0 ? [] : this.#take(this.#notable);
  }

  #take(changed: Set<number | string>): (LeaseRow | ExpiryRow)[] {
    const rows = [...changed].map((id): LeaseRow | ExpiryRow =>
      typeof id === "number"
        ? { table: "leases", id, lease: this.lease(id) }
        : { table: "expiries", key: textBytes(id), expiry: this.of(id) },
    );
    changed.clear();
    return rows;
  }

  *#textsOf(leaseId: number, text = ""): Generator<string> {
    for (const held of this.#leased.from({ leaseId, text })) {
      if (held.leaseId !== leaseId) return;
      yield held.text;
    }
  }

  #holdKey(text: string, expiry: Expiry): void {
    this.#keyBytes += expiryBytes(text);
    if (expiry.kind === "ttl") {
      const held = { kind: "key", atMs: expiry.expiresMs, text } as const;
      this.#keys.set(held);
      return this.#due.set(held);
    }
    const lease = this.#leases.get({ id: expiry.leaseId });
    assert(lease !== undefined, "I25: a lease exists as long as it has keys");
    if (lease.passed?.(textBytes(text)) === false) lease.passed = undefined;
    const held = { leaseId: lease.id, text };
    this.#keys.set(held);
    this.#leased.set(held);
  }

  #holdLease(id: number, lease: Lease, before?: HeldLease, grantRevision = before?.grantRevision ?? 0): void {
    if (this.#owners.size > 2 * PRINCIPALS_MAX) this.#owners.clear();
    const { expiresMs: atMs, ttlMs, wideLeaseId } = lease;
    const [owner, passed] = [this.#owners.getOrInsert(lease.owner, lease.owner), before?.passed];
    const held = { kind: "lease", atMs, id, ttlMs, owner, wideLeaseId, grantRevision, passed } as const;
    this.#leases.set(held);
    this.#due.set(held);
  }
}

/** What an expiring key with this name counts against `EXPIRIES_BYTES_MAX`. */
export function expiryBytes({ length }: string | Uint8Array): number {
  return EXPIRY_BYTES + Math.max(0, length - SHORT_NAME_BYTES);
}

export function isDue({ atMs }: Due, timeMs: number): boolean {
  return atMs <= timeMs;
}

function leaseOf({ ttlMs, atMs: expiresMs, owner, wideLeaseId }: HeldLease): Lease {
  const lease = owner === undefined ? { ttlMs, expiresMs } : { ttlMs, expiresMs, owner };
  return wideLeaseId === undefined ? lease : Object.assign(lease, { wideLeaseId });
}

/** Orders by time. Ties are broken by leases first, in ID order, then keys, in byte order. */
function endsBefore(left: Due, right: Due): boolean {
  if (left.atMs !== right.atMs) return left.atMs < right.atMs;
  if (left.kind === "lease") return right.kind === "key" || left.id < right.id;
  return right.kind === "key" && left.text < right.text;
}

function isAttachedBefore(left: LeasedKey, right: LeasedKey): boolean {
  return left.leaseId === right.leaseId ? left.text < right.text : left.leaseId < right.leaseId;
}
