import { assert } from "../base/assert.ts";
import { EMPTY_BYTES } from "../base/bytes.ts";
import { Heap } from "./heap.ts";
import { keyText, textBytes } from "./key-text.ts";
import { SortedKeys } from "./sorted-keys.ts";
import type { Expiry, ExpiryRow, ExpiryRows, Lease, LeaseRow, StateRow } from "./state.ts";

/** An expiry queue entry. It is skipped as stale if the expiry time has since changed. */
export type Due =
  | { readonly kind: "key"; readonly atMs: number; readonly text: string }
  | { readonly kind: "lease"; readonly atMs: number; readonly id: number };

interface HeldLease {
  readonly lease: Lease;
  readonly grantRevision?: number;
  /** Attached keys, as strings. Made for the first one, because an empty set is larger than the rest of a lease. */
  keys: Set<string> | undefined;
  /** The lease's keys when it began to expire. No key is added later, but some may have been detached. */
  ending: Heap<string> | undefined;
  /** The last predicate that all of the lease's keys satisfied. */
  passed: KeyTest | undefined;
}

export type KeyTest = (key: Uint8Array) => boolean;

/** Leases and TTLs up to this duration are renewed too often to record in the side log. */
export const BRIEF_TTL_MS = 60_000;

/** Stale entries are purged once they outnumber live ones by this margin. */
const STALE_MIN = 64;

/**
 * The in-memory table of leases and key expiries. Expiry order depends only on the rows, so it is preserved when the
 * table is rebuilt.
 */
export class Expiries {
  readonly #keys = new Map<string, Expiry>();
  readonly #leases = new Map<number, HeldLease>();
  readonly #order = new SortedKeys((text) => this.#leases.has(Number(text)));
  #due = newHeap();
  /** Keys that became due while their shard was moving. */
  #suspended: Due[] = [];
  readonly #changedKeys = new Set<string>();
  readonly #changedLeases = new Set<number>();
  /** IDs of the leases, and names of the keys, whose changes must be written to the side log. */
  readonly #notable = new Set<number | string>();

  constructor(recovered: ExpiryRows) {
    for (const { id, lease } of recovered.leases()) this.setLease(id, lease);
    for (const { key, expiry } of recovered.expiries()) this.set(keyText(key), expiry);
    this.#changedKeys.clear();
    this.#changedLeases.clear();
    this.#notable.clear();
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

  /** Returns a key's expiry, or undefined for a permanent key. */
  of(text: string): Expiry | undefined {
    return this.#keys.get(text);
  }

  set(text: string, expiry: Expiry | undefined): void {
    const before = this.#keys.get(text);
    if (before === undefined && expiry === undefined) return;
    if (before?.kind === "lease") this.#leases.get(before.leaseId)?.keys?.delete(text);
    this.#changedKeys.add(text);
    if (expiry === undefined) {
      this.#keys.delete(text);
      return;
    }
    this.#keys.set(text, expiry);
    if (expiry.kind === "ttl") return this.#expect({ kind: "key", atMs: expiry.expiresMs, text });
    const held = this.#leases.get(expiry.leaseId);
    assert(held !== undefined, "I25: a lease exists as long as it has keys");
    held.keys ??= new Set();
    held.keys.add(text);
    if (held.passed?.(textBytes(text)) === false) held.passed = undefined;
  }

  /** Sets a key's expiration time without changing its record. */
  touch(text: string, expiresMs: number, timeMs: number): void {
    const before = this.#keys.get(text);
    const isBrief = before?.kind === "ttl" && Math.max(before.expiresMs, expiresMs) <= timeMs + BRIEF_TTL_MS;
    if (!isBrief) this.#notable.add(text);
    this.set(text, { kind: "ttl", expiresMs });
  }

  /** Returns the lease, even if it has expired. */
  lease(id: number): Lease | undefined {
    return this.#leases.get(id)?.lease;
  }

  /** Returns the lease unless it has expired by cluster time `timeMs`. */
  aliveLease(id: number, timeMs: number): Lease | undefined {
    const lease = this.lease(id);
    return lease !== undefined && timeMs < lease.expiresMs ? lease : undefined;
  }

  setLease(id: number, lease: Lease, grantRevision?: number): void {
    const held = this.#leases.get(id);
    this.#leases.set(id, {
      lease,
      keys: held?.keys,
      ending: undefined,
      passed: held?.passed,
      grantRevision: grantRevision ?? held?.grantRevision ?? 0,
    });
    if (held === undefined) this.#order.add(idText(id));
    const isRenewal = held !== undefined && lease.expiresMs > 0 && lease.owner === held.lease.owner;
    if (!isRenewal || lease.ttlMs > BRIEF_TTL_MS) this.#notable.add(id);
    this.#changedLeases.add(id);
    this.#expect({ kind: "lease", atMs: lease.expiresMs, id });
  }

  /** 0 if this process has not applied the grant. The revision is not stored, so no row and no result may depend on it. */
  grantRevision(id: number): number {
    return this.#leases.get(id)?.grantRevision ?? 0;
  }

  postponeLeases(byMs: number): void {
    for (const { id, lease } of [...this.leasesFrom(0, 0)])
      this.setLease(id, { ...lease, expiresMs: lease.expiresMs + byMs });
  }

  /** Removes a lease that has no keys left. */
  removeLease(id: number): void {
    assert(this.keysHeld(id) === 0, "I25: a lease ends after its keys");
    this.#leases.delete(id);
    this.#order.remove(idText(id));
    this.#notable.add(id);
    this.#changedLeases.add(id);
  }

  /** The number of keys attached to a lease. */
  keysHeld(id: number): number {
    return this.#leases.get(id)?.keys?.size ?? 0;
  }

  /** Their total length. */
  keyBytesHeld(id: number): number {
    let bytes = 0;
    for (const text of this.#leases.get(id)?.keys ?? []) bytes += text.length;
    return bytes;
  }

  /** Whether all of a lease's keys satisfy a pure predicate. Repeating the same check takes constant time. */
  holdsOnly(id: number, test: KeyTest): boolean {
    const held = this.#leases.get(id);
    if (held === undefined || held.passed === test) return true;
    for (const text of held.keys ?? []) if (!test(textBytes(text))) return false;
    held.passed = test;
    return true;
  }

  /** Yields the keys attached to a lease, in key order. Only those that are taken are sorted. */
  *keysOf(id: number, after: Uint8Array = EMPTY_BYTES): Iterable<Uint8Array> {
    const afterText = keyText(after);
    const texts = heapOf([...(this.#leases.get(id)?.keys ?? [])].filter((text) => text > afterText));
    while (texts.size > 0) yield textBytes(texts.pop() as string);
  }

  /** The lowest remaining key of an expiring lease. The caller removes it before asking for the next. */
  nextEnding(id: number): Uint8Array | undefined {
    const held = this.#leases.get(id);
    if (held?.keys === undefined) return undefined;
    held.ending ??= heapOf(held.keys);
    for (let text = held.ending.first; text !== undefined; text = held.ending.first) {
      if (held.keys.has(text)) return textBytes(text);
      held.ending.pop();
    }
    return undefined;
  }

  /** Yields the ids of leases still alive at `timeMs`, in ascending order starting at `from`. */
  *leasesFrom(from: number, timeMs: number): Iterable<{ readonly id: number; readonly lease: Lease }> {
    let last = 0;
    for (const text of this.#order.from(idText(from))) {
      const id = Number(text);
      const lease = this.aliveLease(id, timeMs);
      if (lease === undefined || id === last) continue;
      last = id;
      yield { id, lease };
    }
  }

  /** The lease or key that expires next. */
  get first(): Due | undefined {
    for (let due = this.#due.first; due !== undefined; due = this.#due.first) {
      if (this.#counts(due)) return due;
      this.#due.pop();
    }
    return undefined;
  }

  /** What expires by this cluster time, in the order in which it does. */
  *dueBy(byMs: number): Iterable<Due> {
    let last: Due | undefined;
    for (const due of this.#due.ascending()) {
      if (!isDue(due, byMs)) return;
      // A renewal within the same millisecond repeats an entry.
      if (this.#counts(due) && (last === undefined || endsBefore(last, due))) yield due;
      last = due;
    }
  }

  /** Takes the first entry out of the queue until `resume`. */
  suspendFirst(): void {
    const due = this.#due.pop();
    if (due !== undefined) this.#suspended.push(due);
  }

  resume(): void {
    for (const due of this.#suspended) if (this.#counts(due)) this.#due.push(due);
    this.#suspended = [];
  }

  /** Whether a lease holds a key whose text starts with `prefix`. */
  hasLeasedKey(prefix: string): boolean {
    for (const { keys } of this.#leases.values())
      for (const text of keys ?? []) if (text.startsWith(prefix)) return true;
    return false;
  }

  /** Returns the rows changed since the last call. */
  takeRows(): StateRow[] {
    if (this.#changedLeases.size + this.#changedKeys.size === 0) return [];
    const rows: StateRow[] = [];
    for (const id of this.#changedLeases) rows.push({ table: "leases", id, lease: this.lease(id) });
    for (const text of this.#changedKeys)
      rows.push({ table: "expiries", key: textBytes(text), expiry: this.#keys.get(text) });
    this.#changedLeases.clear();
    this.#changedKeys.clear();
    return rows;
  }

  /** Returns the changed rows that belong in the side log. */
  takeNotableRows(): (LeaseRow | ExpiryRow)[] {
    if (this.#notable.size === 0) return [];
    const rows = [...this.#notable].map((id): LeaseRow | ExpiryRow =>
      typeof id === "number"
        ? { table: "leases", id, lease: this.lease(id) }
        : { table: "expiries", key: textBytes(id), expiry: this.#keys.get(id) },
    );
    this.#notable.clear();
    return rows;
  }

  #counts(due: Due): boolean {
    if (due.kind === "lease") return this.lease(due.id)?.expiresMs === due.atMs;
    const expiry = this.#keys.get(due.text);
    return expiry?.kind === "ttl" && expiry.expiresMs === due.atMs;
  }

  #expect(due: Due): void {
    this.#due.push(due);
    if (this.#due.size <= 2 * this.size + STALE_MIN) return;
    // Each keep-alive leaves a stale entry behind.
    const swept = newHeap();
    for (const [id, { lease }] of this.#leases) swept.push({ kind: "lease", atMs: lease.expiresMs, id });
    for (const [text, expiry] of this.#keys)
      if (expiry.kind === "ttl") swept.push({ kind: "key", atMs: expiry.expiresMs, text });
    this.#due = swept;
    this.#suspended = [];
  }
}

export function isDue({ atMs }: Due, timeMs: number): boolean {
  return atMs <= timeMs;
}

function newHeap(): Heap<Due> {
  return new Heap(endsBefore);
}

/** Orders by time. Ties are broken by leases first, in ID order, then keys, in byte order. */
function endsBefore(left: Due, right: Due): boolean {
  if (left.atMs !== right.atMs) return left.atMs < right.atMs;
  if (left.kind === "lease") return right.kind === "key" || left.id < right.id;
  return right.kind === "key" && left.text < right.text;
}

/** The strings sort in numeric order. */
function idText(id: number): string {
  return String(id).padStart(16, "0");
}

/** Sorting all keys of a full lease at once would take about 100 ms. */
function heapOf(texts: Iterable<string>): Heap<string> {
  const heap = new Heap<string>((left, right) => left < right);
  for (const text of texts) heap.push(text);
  return heap;
}
