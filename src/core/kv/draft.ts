import { assert } from "../base/assert.ts";
import { compareBytes, equalBytes } from "../base/bytes.ts";
import { CLUSTER_0_2, type ClusterVersion, hasRule } from "../base/cluster-version.ts";
import type { LeaderPolicy } from "../base/leader-policy.ts";
import { VALUE_BYTES_MAX, VALUE_BYTES_MAX_BEFORE_UPGRADE } from "../base/limits.ts";
import type { Principals } from "./access/principals.ts";
import type { AuditTrail } from "./audit/trail.ts";
import { type Clearing, covers } from "./clearings.ts";
import type { Expiries } from "./expiries.ts";
import { ANONYMOUS, type Author, type Authors } from "./history/authors.ts";
import { arrivalNote, type ChangeRecord, type OpenChange, touchNote } from "./history/change-record.ts";
import { NO_EXPIRY_MS } from "./history/event-layout.ts";
import { cutEvents } from "./history/event-rows.ts";
import type { KeyHead, KeyInterval, KeyRecord, ListedHead } from "./key-record.ts";
import { keyHash, keyText } from "./key-text.ts";
import { ASSIGNED_LEASE_IDS_ABOVE, wideIdOf } from "./lease-id.ts";
import { KeyIndex, NOWHERE, type NumberedKeys } from "./memtable/key-index.ts";
import { type MustPause, NEVER, type Pausable } from "./pausable.ts";
import { type Scanned, scan } from "./scan.ts";
import type { OwnedShards } from "./shards/owned-shards.ts";
import type { MovedRow } from "./shards/page.ts";
import { isInScope } from "./shards/shard.ts";
import type { SideLog } from "./side-log.ts";
import type {
  ChangeReader,
  Counted,
  Expiry,
  KeyRow,
  Scanner,
  StateReader,
  StateRow,
  TombstoneRow,
} from "./state.ts";

/** A key's row in the current slot. */
interface ChangedKey extends KeyRow {
  record: KeyRecord | undefined;
}

/** A key's state before the request changed it. */
interface Undo {
  readonly key: Uint8Array;
  /** Undefined if unchanged earlier in the slot. */
  readonly changed: ChangedKey | undefined;
  readonly record: KeyRecord | undefined;
  readonly expiry: Expiry | undefined;
  /** Undefined if unchanged earlier in the slot. */
  readonly tombstone: TombstoneRow | undefined;
}

interface Undoing {
  readonly revision: number;
  readonly keyCount: number;
  readonly eventCount: number;
  readonly undos: Undo[];
}

/** Store metadata at the start of the slot. */
export interface DraftStart {
  /** The store's revision before the slot. */
  readonly revision: number;
  readonly keyCount: number;
  readonly lastLeaseId: number;
  readonly compacted: number;
  readonly floor?: number;
  readonly clearings?: readonly Clearing[];
  readonly leaderLeaseMs: number;
  readonly leaderPolicy: LeaderPolicy;
  readonly clusterVersion?: ClusterVersion;
  /** The serial for principals created in this slot. */
  readonly serial?: number | undefined;
  /** The slot's cluster time, in ms. */
  readonly timeMs: number;
  /** The cluster time from which the slot's TTLs count. Defaults to `timeMs`. */
  readonly ttlStartMs?: number;
  /** The slot's wall-clock time, in Unix milliseconds; 0 in a log from before the rule `timed-changes`. */
  readonly wallMs: number;
  /** The wall clock of the slot's leader, which may be behind `wallMs`. */
  readonly leaderMs?: number;
  /** Changed along with the keys. */
  readonly authors: Authors;
  readonly expiries: Expiries;
  readonly audit: AuditTrail;
  readonly sideLog: SideLog;
  readonly principals: Principals;
  readonly ownedShards: OwnedShards;
  /** Merges encoded records of another group into the exactly-once table. False when they are malformed. */
  readonly inheritResults: (records: Uint8Array) => boolean;
  readonly mustPause?: MustPause;
}

/** A key that was just read. */
export interface FoundKey {
  readonly key: Uint8Array;
  readonly modRevision: number;
}

/** The state before the draft's slot. */
export type DraftReader = StateReader & Pick<ChangeReader, "head" | "heads" | "tombstone"> & Partial<Scanner>;

/**
 * The changes of one slot, layered over the state. All operations work on the draft, so each request sees the changes
 * of the one before it. A request is assigned a revision on its first change.
 */
export class Draft {
  readonly #reader: DraftReader;
  readonly #changed: ChangedKeys;
  /** All changes of the slot, in order. */
  readonly #events: ChangeRecord[] = [];
  readonly expiries: Expiries;
  readonly audit: AuditTrail;
  readonly sideLog: SideLog;
  readonly principals: Principals;
  readonly ownedShards: OwnedShards;
  readonly inheritResults: DraftStart["inheritResults"];
  readonly mustPause: MustPause;
  readonly timeMs: number;
  readonly ttlStartMs: number;
  /** New behavior applies only once the cluster has reached the version that introduced it. */
  readonly clusterVersion: ClusterVersion;
  readonly serial: number | undefined;
  /** The timestamp for changes, or 0 while timestamps and authors are not recorded. Only `resetTime` may lower it. */
  wallMs: number;
  /** As in `DraftStart`. */
  readonly leaderMs: number;
  /** The author of subsequent changes. */
  author: Author = ANONYMOUS;
  floor: number;
  /** Oldest first. */
  clearings: readonly Clearing[];
  leaderLeaseMs: number;
  leaderPolicy: LeaderPolicy;
  readonly #authors: Authors;
  #revision: number;
  #keyCount: number;
  #lastLeaseId: number;
  #compacted: number;
  #hasRevision = false;
  #undoing: Undoing | undefined;

  /** `expectedKeys` is a capacity hint for the number of changed keys. */
  constructor(reader: DraftReader, start: DraftStart, expectedKeys?: number) {
    this.#changed = new ChangedKeys(expectedKeys);
    this.#reader = reader;
    this.floor = start.floor ?? 0;
    this.clearings = start.clearings ?? [];
    this.leaderLeaseMs = start.leaderLeaseMs;
    this.leaderPolicy = start.leaderPolicy;
    this.#revision = start.revision;
    this.#keyCount = start.keyCount;
    this.#lastLeaseId = start.lastLeaseId;
    this.#compacted = start.compacted;
    this.timeMs = start.timeMs;
    this.ttlStartMs = start.ttlStartMs ?? start.timeMs;
    this.wallMs = start.wallMs;
    this.leaderMs = start.leaderMs ?? start.wallMs;
    this.#authors = start.authors;
    this.clusterVersion = start.clusterVersion ?? CLUSTER_0_2;
    this.serial = start.serial;
    this.expiries = start.expiries;
    this.principals = start.principals;
    this.audit = start.audit;
    this.sideLog = start.sideLog;
    this.ownedShards = start.ownedShards;
    this.inheritResults = start.inheritResults;
    this.mustPause = start.mustPause ?? NEVER;
  }

  /** The store revision, which is the revision of the latest change. */
  get revision(): number {
    return this.#revision;
  }

  /** The number of keys. */
  get keyCount(): number {
    return this.#keyCount;
  }

  /** Maximum size of a computed value. */
  get valueBytesMax(): number {
    return hasRule(this.clusterVersion, "large-values") ? VALUE_BYTES_MAX : VALUE_BYTES_MAX_BEFORE_UPGRADE;
  }

  get lastLeaseId(): number {
    return this.#lastLeaseId;
  }

  /** A lease id that has never been assigned and is not in use. */
  nextLeaseId(): number {
    if (hasRule(this.clusterVersion, "large-lease-ids"))
      this.#lastLeaseId = Math.max(this.#lastLeaseId, ASSIGNED_LEASE_IDS_ABOVE);
    do this.#lastLeaseId++;
    while (this.expiries.lease(this.#lastLeaseId) !== undefined);
    return this.#lastLeaseId;
  }

  /** The highest compacted revision. */
  get compacted(): number {
    return this.#compacted;
  }

  /** Compacts the changes at `revision` and earlier. */
  compact(revision: number): void {
    assert(revision <= this.#revision, "compaction never passes the current revision");
    this.#compacted = Math.max(this.#compacted, revision);
  }

  /** Compacts all history, so that timestamps can be reset to the leader's clock. */
  resetTime(): void {
    this.#compacted = this.#revision;
    this.wallMs = Math.min(this.wallMs, this.leaderMs);
  }

  /** The slot's rows of keys, history and tombstones, in this order. */
  rows(): StateRow[] {
    const rows: StateRow[] = this.#changed.rows.slice();
    for (const row of cutEvents(this.#events)) rows.push(row);
    for (const row of this.#changed.tombstones) if (row !== undefined) rows.push(row);
    return rows;
  }

  /** Starts a request. Its first change gets the next revision. */
  begin(): void {
    this.#hasRevision = false;
    this.#undoing = undefined;
  }

  /** Sets a savepoint to which the request's changes can be rolled back. */
  remember(): void {
    this.#undoing = {
      revision: this.#revision,
      keyCount: this.#keyCount,
      eventCount: this.#events.length,
      undos: [],
    };
  }

  /** Rolls back the request's changes since `remember`. */
  *undo(): Pausable<void> {
    const undoing = this.#undoing;
    if (undoing === undefined) return;
    for (const { key, changed, record, expiry, tombstone } of undoing.undos.reverse()) {
      this.expiries.set(keyText(key), expiry);
      this.#changed.setTombstone(key, keyHash(key), tombstone);
      if (changed === undefined) this.#changed.removeLast();
      else changed.record = record;
      if (this.mustPause()) yield;
    }
    assert(this.#revision - undoing.revision <= 1, "a request takes at most one revision");
    this.#revision = undoing.revision;
    this.#keyCount = undoing.keyCount;
    this.#events.length = undoing.eventCount;
    this.begin();
  }

  get(key: Uint8Array): KeyRecord | undefined {
    const hash = keyHash(key);
    const changed = this.#changed.get(key, hash);
    return changed === undefined ? this.#reader.get(key, hash) : changed.record;
  }

  /** Like `get`, but does not read the value. */
  head(key: Uint8Array): KeyHead | undefined {
    const hash = keyHash(key);
    const changed = this.#changed.get(key, hash);
    return changed === undefined ? this.#reader.head(key, hash) : changed.record;
  }

  /** A key's version and lease, without reading the value. */
  leased(key: Uint8Array): Pick<KeyRecord, "version" | "leaseId"> | undefined {
    const [head, expiry] = [this.head(key), this.expiries.of(keyText(key))];
    return head && { version: head.version, leaseId: expiry?.kind === "lease" ? expiry.leaseId : 0 };
  }

  /** Iterates over the range in key order. The draft must not be modified during iteration. */
  *range(interval: KeyInterval): Iterable<readonly [Uint8Array, KeyRecord]> {
    for (const item of this.scan(interval)) if (item !== undefined) yield item;
  }

  /** Like `range`, for a caller that can pause. */
  scan(interval: KeyInterval): Scanned<KeyRecord> {
    const reader = this.#reader;
    const read = (start: Uint8Array) =>
      (reader.scanRecords ?? reader.range).call(reader, start, interval.end);
    return scan(interval.start, read, this.#changedWithin(interval), this.mustPause);
  }

  /** Like `scan`, but does not fetch values stored out of line. */
  scanHeads(interval: KeyInterval): Scanned<ListedHead> {
    const reader = this.#reader;
    const read = (start: Uint8Array) => (reader.scanHeads ?? reader.heads).call(reader, start, interval.end);
    return scan<ListedHead>(interval.start, read, this.#changedWithin(interval), this.mustPause);
  }

  /** See `Scanner`. */
  countFirst({ start, end }: KeyInterval, rowsMax: number): Counted | undefined {
    const before = this.#reader.countFirst?.({ start, end }, rowsMax);
    if (before === undefined) return undefined;
    let { keys } = before;
    for (const { key, record } of this.#changedWithin({ start, end: before.nextKey ?? end }))
      keys += Number(record !== undefined) - Number(this.#reader.head(key) !== undefined);
    return { keys, nextKey: before.nextKey };
  }

  /** Without an `expiry` the key is permanent. */
  put(key: Uint8Array, value: Uint8Array, expiry?: Expiry): KeyRecord {
    const hash = keyHash(key);
    const changed = this.#changed.get(key, hash);
    const previous = changed === undefined ? this.#reader.head(key, hash) : changed.record;
    const revision = this.#takeRevision();
    const record: KeyRecord = {
      value,
      createRevision: previous?.createRevision ?? revision,
      modRevision: revision,
      version: (previous?.version ?? 0) + 1,
      leaseId: expiry?.kind === "lease" ? expiry.leaseId : 0,
      ...(expiry?.kind === "lease" && wideIdOf(this.expiries.lease(expiry.leaseId))),
    };
    this.#noteUndo(key, changed);
    const replaced = previous && this.#replacedExpiry(key, expiry?.kind !== "ttl");
    if (expiry !== undefined || this.expiries.keyCount > 0) this.expiries.set(keyText(key), expiry);
    this.#note(key, hash, changed, record);
    const previousRevision = previous?.modRevision ?? this.#recall(key, hash);
    if (previous === undefined) this.#keyCount++;
    this.#addEvent({ key, revision, record, previousRevision }, expiry, replaced);
    return record;
  }

  /** Returns the head of the deleted record. Deleting a missing key is a no-op. */
  delete(key: Uint8Array): KeyHead | undefined {
    const previous = this.head(key);
    if (previous !== undefined) this.#delete(key, previous.modRevision);
    return previous;
  }

  *deleteFound(keys: readonly FoundKey[]): Pausable<void> {
    for (const { key, modRevision } of keys) {
      this.#delete(key, modRevision);
      if (this.mustPause()) yield;
    }
  }

  #delete(key: Uint8Array, previousRevision: number): void {
    const hash = keyHash(key);
    const changed = this.#changed.get(key, hash);
    const revision = this.#takeRevision();
    assert(changed === undefined || changed.record !== undefined, "only a key that exists is deleted");
    this.#keyCount--;
    this.#noteUndo(key, changed);
    const replaced = this.#replacedExpiry(key, false);
    if (this.expiries.keyCount > 0) this.expiries.set(keyText(key), undefined);
    this.#note(key, hash, changed, undefined);
    this.#changed.setTombstone(key, hash, { table: "tombstones", key, revision });
    // Any removal of a covered key, including by expiry, counts as a late removal.
    const late = this.clearings.find((clearing) => covers(clearing, key, { modRevision: previousRevision }));
    const change = { key, revision, record: undefined, previousRevision };
    this.#addEvent(
      late === undefined ? change : { ...change, effectiveRevision: late.revision },
      undefined,
      replaced,
    );
  }

  /** Sets a key's expiration time. */
  touch(key: Uint8Array, expiresMs: number): void {
    this.expiries.touch(keyText(key), expiresMs, this.timeMs);
    const { part } = this.ownedShards;
    if (part?.kind === "offered" && isInScope(key, part.move))
      this.#addEvent(touchNote(key, this.#takeRevision()));
  }

  /**
   * Writes or removes a key that moves with its shard. This is not recorded as a change and does not consume a
   * revision.
   */
  place({ key, record: moved, expiresMs }: MovedRow): void {
    const hash = keyHash(key);
    const changed = this.#changed.get(key, hash);
    const previous = changed === undefined ? this.#reader.head(key, hash) : changed.record;
    if (previous !== undefined) this.#keyCount--;
    if (moved !== undefined) this.#keyCount++;
    this.expiries.set(
      keyText(key),
      moved === undefined || expiresMs === undefined ? undefined : { kind: "ttl", expiresMs },
    );
    // Object spread would give each record its own hidden class, which slows down all readers.
    const record = moved && {
      value: moved.value,
      createRevision: moved.createRevision,
      modRevision: moved.modRevision,
      version: moved.version,
      leaseId: 0,
    };
    this.#changed.set(hash, { table: "keys", key, record, isMoved: true, arrived: record });
    if (previous === undefined && moved !== undefined) this.#recall(key, hash);
  }

  /** Assigns the request a revision that is also greater than `revision`. */
  takeRevisionAbove(revision: number): number {
    this.#revision = Math.max(this.#revision, revision);
    return this.#takeRevision();
  }

  /** Records that shards have arrived at the request's revision, and not before the source group's time. */
  noteArrival(sourceWallMs: number): void {
    if (this.wallMs === 0) return;
    this.wallMs = Math.max(this.wallMs, sourceWallMs);
    this.#addEvent(arrivalNote(this.#takeRevision()));
  }

  /** See `ChangeRecord.replacedExpiryMs`. It uses the leader's own clock, because `wallMs` stays ahead after a clock error. */
  #replacedExpiry(key: Uint8Array, isOrdinaryPut: boolean): number | undefined {
    const expiry = this.expiries.keyCount === 0 ? undefined : this.expiries.of(keyText(key));
    if ((isOrdinaryPut && expiry?.kind !== "ttl") || !hasRule(this.clusterVersion, "replaced-ttls"))
      return undefined;
    return expiry?.kind === "ttl"
      ? Math.min(this.leaderMs + this.#leftMs(expiry), NO_EXPIRY_MS)
      : NO_EXPIRY_MS;
  }

  #leftMs(expiry: Expiry): number {
    const { expiresMs = 0 } = (expiry.kind === "ttl" ? expiry : this.expiries.lease(expiry.leaseId)) ?? {};
    return Math.max(0, Math.ceil(expiresMs - this.timeMs));
  }

  #addEvent(change: ChangeRecord, expiry?: Expiry, replacedExpiryMs?: number): void {
    assert(change.revision >= (this.#events.at(-1)?.revision ?? 0), "I22: changes are in revision order");
    const { wallMs } = this;
    if (wallMs === 0) return void this.#events.push(change);
    const { key, revision, record, previousRevision, effectiveRevision } = change;
    const author = this.#authors.numberOf(this.author);
    // Object spread is slow.
    const event: OpenChange = { key, revision, record, previousRevision, wallMs, author };
    if (effectiveRevision !== undefined) event.effectiveRevision = effectiveRevision;
    if (expiry !== undefined) event.timeLeftMs = this.#leftMs(expiry);
    if (replacedExpiryMs !== undefined) event.replacedExpiryMs = replacedExpiryMs;
    this.#events.push(event);
  }

  #note(key: Uint8Array, hash: number, changed: ChangedKey | undefined, record: KeyRecord | undefined): void {
    if (changed === undefined) this.#changed.add(hash, { table: "keys", key, record });
    else changed.record = record;
  }

  /** Removes the tombstone of a recreated key. Returns the revision of its delete, or 0 if unknown. */
  #recall(key: Uint8Array, hash: number): number {
    const own = this.#changed.tombstoneOf(key, hash);
    const revision = (own === undefined ? this.#reader.tombstone(key) : own.revision) ?? 0;
    // A node may or may not have removed a compacted tombstone, so the slot's effects must not depend on it.
    const isKnown = revision > this.#compacted;
    if (isKnown || own !== undefined)
      this.#changed.setTombstone(key, hash, { table: "tombstones", key, revision: undefined });
    return isKnown && !this.ownedShards.isBeforeArrival(key, revision) ? revision : 0;
  }

  #noteUndo(key: Uint8Array, changed: ChangedKey | undefined): void {
    if (this.#undoing === undefined) return;
    this.#undoing.undos.push({
      key,
      changed,
      record: changed?.record,
      expiry: this.expiries.of(keyText(key)),
      tombstone: this.#changed.tombstoneOf(key, keyHash(key)),
    });
  }

  #takeRevision(): number {
    if (this.#hasRevision) return this.#revision;
    this.#hasRevision = true;
    return ++this.#revision;
  }

  #changedWithin({ start, end }: KeyInterval): readonly ChangedKey[] {
    const within: ChangedKey[] = [];
    for (const changed of this.#changed.rows) {
      const isBelow = end === undefined || compareBytes(changed.key, end) < 0;
      if (isBelow && compareBytes(changed.key, start) >= 0) within.push(changed);
    }
    return within.sort((left, right) => compareBytes(left.key, right.key));
  }
}

/** The keys that one slot has changed. `hash` is always `keyHash(key)`. */
class ChangedKeys implements NumberedKeys {
  /** In order of their first change. */
  readonly rows: ChangedKey[] = [];
  /** By the same index. Most slots neither delete nor recreate a key, and leave it empty. */
  readonly tombstones: (TombstoneRow | undefined)[] = [];
  readonly #index: KeyIndex;

  constructor(expected?: number) {
    this.#index = new KeyIndex(this, expected);
  }

  get(key: Uint8Array, hash: number): ChangedKey | undefined {
    const number = this.#index.numberOf(key, hash);
    return number === NOWHERE ? undefined : this.rows[number];
  }

  /** Adds the row of a key that is known to be absent. */
  add(hash: number, row: ChangedKey): void {
    this.rows.push(row);
    this.#index.add(hash);
  }

  set(hash: number, row: ChangedKey): void {
    const number = this.#index.numberOf(row.key, hash);
    if (number === NOWHERE) this.add(hash, row);
    else this.rows[number] = row;
  }

  tombstoneOf(key: Uint8Array, hash: number): TombstoneRow | undefined {
    const number = this.tombstones.length === 0 ? NOWHERE : this.#index.numberOf(key, hash);
    return number === NOWHERE ? undefined : this.tombstones[number];
  }

  setTombstone(key: Uint8Array, hash: number, row: TombstoneRow | undefined): void {
    const number = this.#index.numberOf(key, hash);
    assert(number !== NOWHERE, "a tombstone changes only with its key");
    this.tombstones[number] = row;
  }

  /** Undoes the last `add`. */
  removeLast(): void {
    this.#index.removeLast();
    this.rows.pop();
  }

  keyOf(number: number): Uint8Array {
    return (this.rows[number] as ChangedKey).key;
  }

  hasKey(number: number, key: Uint8Array): boolean {
    return equalBytes(this.keyOf(number), key);
  }
}
