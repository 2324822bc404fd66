import { CLUSTER_0_2, type ClusterVersion } from "../../../core/base/cluster-version.ts";
import type { Principal } from "../../../core/kv/access/principal.ts";
import type { Clearing } from "../../../core/kv/clearings.ts";
import type { KeyInterval, KeyRecord } from "../../../core/kv/key-record.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import type { Expiry, Lease } from "../../../core/kv/state.ts";

/** A copy-on-write map. */
class Shared<Key, Value> {
  map: ReadonlyMap<Key, Value>;
  #own: Map<Key, Value> | undefined;

  constructor(map: ReadonlyMap<Key, Value> = new Map()) {
    this.map = map;
  }

  copy(): Shared<Key, Value> {
    this.#own = undefined;
    return new Shared(this.map);
  }

  /** Returns an unshared map that is safe to modify. */
  own(): Map<Key, Value> {
    if (this.#own === undefined) {
      this.#own = new Map(this.map);
      this.map = this.#own;
    }
    return this.#own;
  }
}

/**
 * The store as ordinary maps, with keys as text. It is used as a value: each change is made in a copy, which takes at
 * most one revision and records the keys that it has changed.
 */
export class ReferenceStore {
  readonly #records: Shared<string, KeyRecord>;
  readonly #ends: Shared<string, Expiry>;
  readonly #leases: Shared<number, Lease>;
  readonly #principals: Shared<string, Principal>;
  /** The keys that were changed in this copy: a key's record, or its expiry, was set or removed. */
  readonly touchedKeys = new Set<string>();
  readonly touchedLeases = new Set<number>();
  readonly touchedPrincipals = new Set<string>();
  readonly #revisionBefore: number;
  #revision: number;
  /** Cluster time, ms. */
  timeMs: number;
  /** How much later than `timeMs` the TTL of a key starts. */
  ttlDelayMs: number;
  /** The highest ballot on any batch so far. */
  stampBallot: number;
  /** The highest lease id assigned by the store. */
  lastLeaseId: number;
  /** The compacted revision. */
  compacted: number;
  floor: number;
  clearings: readonly Clearing[];
  leaderLeaseMs: number;
  clusterVersion: ClusterVersion;
  /** The serial of a principal that the current slot creates. */
  serial: number | undefined;
  /** The wall clock of the current slot's leader, and the principal of the current command. */
  leaderMs: number;
  author: string;

  /** A copy, as if its last change had been at `revision`. */
  constructor(from?: ReferenceStore, revision = from?.revision ?? 0) {
    this.#records = from === undefined ? new Shared() : from.#records.copy();
    this.#ends = from === undefined ? new Shared() : from.#ends.copy();
    this.#leases = from === undefined ? new Shared() : from.#leases.copy();
    this.#principals = from === undefined ? new Shared() : from.#principals.copy();
    this.#revision = revision;
    this.#revisionBefore = revision;
    this.timeMs = from?.timeMs ?? 0;
    this.ttlDelayMs = from?.ttlDelayMs ?? 0;
    this.stampBallot = from?.stampBallot ?? 0;
    this.lastLeaseId = from?.lastLeaseId ?? 0;
    this.clusterVersion = from?.clusterVersion ?? CLUSTER_0_2;
    this.serial = from?.serial;
    this.leaderMs = from?.leaderMs ?? 0;
    this.author = from?.author ?? "";
    this.compacted = from?.compacted ?? 0;
    this.floor = from?.floor ?? 0;
    this.clearings = from?.clearings ?? [];
    this.leaderLeaseMs = from?.leaderLeaseMs ?? 0;
  }

  get revision(): number {
    return this.#revision;
  }

  get records(): ReadonlyMap<string, KeyRecord> {
    return this.#records.map;
  }

  /** The TTL or lease of each key. */
  get ends(): ReadonlyMap<string, Expiry> {
    return this.#ends.map;
  }

  get leases(): ReadonlyMap<number, Lease> {
    return this.#leases.map;
  }

  get principals(): ReadonlyMap<string, Principal> {
    return this.#principals.map;
  }

  get(key: Uint8Array): KeyRecord | undefined {
    return this.records.get(keyText(key));
  }

  /** Returns the new and the previous record. */
  put(
    key: Uint8Array,
    value: Uint8Array,
    end: Expiry | undefined,
  ): { readonly record: KeyRecord; readonly previous: KeyRecord | undefined } {
    const text = keyText(key);
    const previous = this.records.get(text);
    this.#revision = this.#revisionBefore + 1;
    const record: KeyRecord = {
      value,
      createRevision: previous === undefined ? this.#revision : previous.createRevision,
      modRevision: this.#revision,
      version: previous === undefined ? 1 : previous.version + 1,
      leaseId: end?.kind === "lease" ? end.leaseId : 0,
    };
    this.#records.own().set(text, record);
    this.setEnd(text, end);
    return { record, previous };
  }

  /** Skips the revisions up to `to`. */
  advance(to: number): void {
    if (to > this.#revision) this.#revision = to;
  }

  /** Replaces an existing record, without a new revision and without recording a change. */
  correct(text: string, record: KeyRecord): void {
    this.#records.own().set(text, record);
  }

  /** Returns the removed record. Removing an absent key changes nothing. */
  remove(text: string): KeyRecord | undefined {
    const previous = this.records.get(text);
    if (previous === undefined) return undefined;
    this.#revision = this.#revisionBefore + 1;
    this.#records.own().delete(text);
    this.setEnd(text, undefined);
    return previous;
  }

  setEnd(text: string, end: Expiry | undefined): void {
    this.touchedKeys.add(text);
    if (end !== undefined) this.#ends.own().set(text, end);
    else if (this.ends.has(text)) this.#ends.own().delete(text);
  }

  setLease(id: number, lease: Lease | undefined): void {
    this.touchedLeases.add(id);
    if (lease === undefined) this.#leases.own().delete(id);
    else this.#leases.own().set(id, lease);
  }

  setPrincipal(id: string, principal: Principal | undefined): void {
    this.touchedPrincipals.add(id);
    if (principal === undefined) this.#principals.own().delete(id);
    else this.#principals.own().set(id, principal);
  }

  /** A lease's keys, sorted. */
  keysOf(leaseId: number): readonly string[] {
    const own = [...this.ends].filter(([, end]) => end.kind === "lease" && end.leaseId === leaseId);
    return own.map(([text]) => text).sort();
  }

  /** The existing keys in an interval, ascending. */
  within({ start, end }: KeyInterval): readonly string[] {
    const first = keyText(start);
    const last = end === undefined ? undefined : keyText(end);
    const isIn = (text: string): boolean => text >= first && (last === undefined || text < last);
    return [...this.records.keys()].filter(isIn).sort();
  }
}
