import { unreachable } from "../../base/assert.ts";
import { compareBytes, copyBytes } from "../../base/bytes.ts";
import { type GroupId, type NodeId, type Slot, slot } from "../../base/ids.ts";
import type { Principal } from "../../kv/access/principal.ts";
import { eventRowBytes } from "../../kv/history/event-layout.ts";
import type { KeyRecord } from "../../kv/key-record.ts";
import { keyText } from "../../kv/key-text.ts";
import { sliceRows } from "../../kv/memtable/slice.ts";
import type { ExecutedRecord, Row } from "../../kv/slot-effects.ts";
import {
  type EventRow,
  type Expiry,
  FRESH_META,
  type Lease,
  type MachineMeta,
  type ReplacedRow,
} from "../../kv/state.ts";
import type { Write } from "../../paxos/effects.ts";
import type { LogEntry } from "../../paxos/log/log-reader.ts";
import type { Membership } from "../../paxos/membership/membership.ts";
import type { FoundingIdentity } from "../format/identity-record.ts";
import { LogSummary } from "../log/log-summary.ts";
import { SIZES } from "../sizes.ts";
import type { SnapshotManifest, StateMark } from "../snapshot.ts";
import { ReplacedRecords } from "../state/replaced-records.ts";
import { TrimAllowance } from "../state/trim-allowance.ts";
import type { PeerRecord, Slice } from "../storage.ts";

/** One group's log on a disk in memory. */
export class MemoryLog {
  readonly summary: LogSummary;
  readonly entries: Map<Slot, LogEntry>;
  readonly damaged: Set<Slot>;
  /**
   * Slots damaged since the log was opened. They were verified at the start, so the process that has the log
   * open still counts them as held.
   */
  readonly unnoticed: Set<Slot>;
  /** Bytes of all values. Kept up to date, because they are read very often. */
  #bytes = 0;

  constructor(from?: MemoryLog) {
    this.#bytes = from?.bytes ?? 0;
    this.summary = from?.summary.copy() ?? new LogSummary();
    this.entries = new Map(from?.entries);
    this.damaged = new Set(from?.damaged);
    this.unnoticed = new Set(from?.unnoticed);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the slot has an entry, as far as one can know without reading it again. */
  holds(at: Slot): boolean {
    return this.entries.has(at) || this.unnoticed.has(at);
  }

  /** Whether every slot from `from` up to the learned watermark can be read. */
  isWhole(from: Slot): boolean {
    const { firstKept, learned } = this.summary;
    return (
      firstKept <= from && from <= learned && [...this.damaged].every((at) => at < from || at >= learned)
    );
  }

  /** From here on the slot's record, if there is one, fails its checks. */
  damage(at: Slot): void {
    if (!this.#delete(at)) return;
    this.damaged.add(at);
    this.unnoticed.add(at);
  }

  /** Applies one atomic batch. */
  apply(writes: readonly Write[]): void {
    for (const write of writes) this.#applyOne(write);
    for (const write of writes) if (write.kind === "entry") this.summary.assertAccepted(write.entry);
    this.summary.assertMembership();
  }

  #delete(at: Slot): boolean {
    this.#bytes -= this.entries.get(at)?.value.bytes.length ?? 0;
    return this.entries.delete(at);
  }

  #drop(below: Slot): void {
    for (const at of this.entries.keys()) if (at < below) this.#delete(at);
    for (const at of this.damaged) if (at < below) this.damaged.delete(at);
  }

  #applyOne(write: Write): void {
    switch (write.kind) {
      case "promised":
        this.summary.onPromised(write.ballot);
        return;
      case "entry":
        this.summary.onEntry(write.entry);
        this.#delete(write.entry.slot);
        this.entries.set(write.entry.slot, write.entry);
        this.#bytes += write.entry.value.bytes.length;
        this.damaged.delete(write.entry.slot);
        this.unnoticed.delete(write.entry.slot);
        return;
      case "learned":
        this.summary.onLearned(write.watermark, write.digest, (at) => this.holds(at));
        return;
      case "membership":
        this.summary.onMembership(write);
        return;
      case "truncate":
        this.summary.onTruncate(write.below);
        this.#drop(write.below);
        return;
      case "install":
        this.summary.onInstall(write.watermark, write.digest);
        this.#drop(write.watermark);
        return;
    }
  }
}

/** The content of a row. Each row has an object of its own, so the object identifies the row. */
export type StateRecord = KeyRecord | readonly ExecutedRecord[] | Lease | Expiry | Principal | EventRow;

/** What a slice does besides writing its rows. It removes compacted changes and tombstones, and keeps replaced records. */
export interface Trimmed {
  readonly events: readonly EventRow[];
  readonly tombstones: readonly string[];
  readonly replaced: readonly ReplacedRow[];
}

/** One group's state on a disk in memory. */
export class MemoryState {
  watermark: Slot;
  meta: MachineMeta;
  digest: number;
  stateHash: number;
  /** Undefined: the genesis. */
  membership: Membership | undefined;
  /** Ascending by key. */
  readonly keys: (readonly [Uint8Array, KeyRecord])[];
  readonly executed: Map<Slot, readonly ExecutedRecord[]>;
  readonly leases: Map<number, Lease>;
  /** By key. */
  readonly expiries: Map<string, Expiry>;
  readonly principals: Map<string, Principal>;
  readonly audit: Map<number, Uint8Array>;
  /** Revisions by key. */
  readonly tombstones: Map<string, number>;
  /** By key. */
  readonly replaced: Map<string, KeyRecord>;
  /** Ascending. */
  readonly events: EventRow[];
  /** Rows that fail their checks, until they are written again. */
  readonly damaged: Set<StateRecord>;
  /** Whether damage was found while the state was in use. It must then be rebuilt. */
  isCondemned = false;
  #bytes = 0;

  constructor(from?: MemoryState) {
    this.#bytes = from?.bytes ?? 0;
    this.watermark = from?.watermark ?? slot(1);
    this.meta = from?.meta ?? FRESH_META;
    this.digest = from?.digest ?? 0;
    this.stateHash = from?.stateHash ?? 0;
    this.membership = from?.membership;
    this.keys = from === undefined ? [] : [...from.keys];
    this.executed = new Map(from?.executed);
    this.leases = new Map(from?.leases);
    this.expiries = new Map(from?.expiries);
    this.principals = new Map(from?.principals);
    this.audit = new Map(from?.audit);
    this.tombstones = new Map(from?.tombstones);
    this.replaced = new Map(from?.replaced);
    this.events = from === undefined ? [] : [...from.events];
    this.damaged = new Set(from?.damaged);
    this.isCondemned = from?.isCondemned ?? false;
  }

  /** Bytes of all keys and values. Kept up to date, because they are read very often. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Applies a slice. Returns what it did besides writing the rows that the slice names. */
  apply(slice: Slice): Trimmed {
    const rows = sliceRows(slice);
    const removed = this.#trim(rows, slice.meta.compacted);
    const trimmed = { ...removed, replaced: this.#replacedRows(slice, removed.events) };
    for (const row of [...trimmed.replaced, ...rows]) this.write(row);
    this.setMark({ ...slice, machine: slice.meta });
    return trimmed;
  }

  setMark(mark: Omit<StateMark, "counts">): void {
    this.watermark = mark.watermark;
    this.meta = mark.machine;
    this.digest = mark.digest;
    this.stateHash = mark.stateHash;
    this.membership = mark.membership;
  }

  /** Removes some of the compacted changes, and the tombstones that belong to them. */
  #trim(added: readonly Row[], compacted: number): Omit<Trimmed, "replaced"> {
    const allowance = new TrimAllowance(SIZES.trimRowsMin);
    for (const row of added)
      if (row.table === "events") allowance.add(row.encoded?.length ?? eventRowBytes(row.events));
    const tombstones: string[] = [];
    let count = 0;
    for (const row of this.events) {
      if (row.revision > compacted || allowance.isSpent) break;
      allowance.take(eventRowBytes(row.events));
      count++;
      for (const { key, revision } of row.events) {
        const text = keyText(key);
        if (this.tombstones.get(text) !== revision) continue;
        this.tombstones.delete(text);
        tombstones.push(text);
      }
    }
    return { events: this.events.splice(0, count), tombstones };
  }

  #replacedRows({ changes, meta }: Slice, trimmed: readonly EventRow[]): ReplacedRow[] {
    const stored = {
      head: (key: Uint8Array) => this.get(key),
      tombstone: (key: Uint8Array) => this.tombstones.get(keyText(key)),
      replaced: (key: Uint8Array) => this.replacedRecords(key),
    };
    const records = new ReplacedRecords(stored, changes, meta);
    for (const { events } of trimmed) for (const change of events) records.onTrimmed(change);
    return records.writes().map(({ key, record }) => {
      const kept = record === "stored" ? this.get(key) : record;
      // The blocks of a slice are used again.
      return {
        table: "replaced",
        key: copyBytes(key),
        record: kept && { ...kept, value: copyBytes(kept.value) },
      };
    });
  }

  replacedRecords(key: Uint8Array): readonly KeyRecord[] {
    const record = this.replaced.get(keyText(key));
    return record === undefined ? [] : [record];
  }

  write(row: Row | ReplacedRow): void {
    switch (row.table) {
      case "replaced":
        return setRow(this.replaced, keyText(row.key), row.record);
      case "keys":
        return this.#setKey(row.key, row.record);
      case "executed":
        return setRow(this.executed, row.slot, row.records);
      case "leases":
        return setRow(this.leases, row.id, row.lease && { ...row.lease });
      case "expiries":
        return setRow(this.expiries, keyText(row.key), row.expiry && { ...row.expiry });
      case "principals":
        return setRow(this.principals, row.id, row.principal && { ...row.principal });
      case "audit":
        return setRow(this.audit, row.id, row.body?.slice());
      case "tombstones":
        return setRow(this.tombstones, keyText(row.key), row.revision);
      case "events":
        this.events.push({ table: "events", revision: row.revision, part: row.part, events: row.events });
        return;
      default:
        return unreachable(row);
    }
  }

  /** The index of the first key at or above `key`. */
  indexOf(key: Uint8Array): number {
    let low = 0;
    let high = this.keys.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const [candidate] = this.keys[middle] as readonly [Uint8Array, KeyRecord];
      if (compareBytes(candidate, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  get(key: Uint8Array): KeyRecord | undefined {
    const row = this.keys[this.indexOf(key)];
    return row !== undefined && compareBytes(row[0], key) === 0 ? row[1] : undefined;
  }

  #setKey(key: Uint8Array, record: KeyRecord | undefined): void {
    const index = this.indexOf(key);
    const before = this.get(key);
    const there = before === undefined ? 0 : 1;
    if (before !== undefined) this.#bytes -= key.length + before.value.length;
    if (record !== undefined) this.#bytes += key.length + record.value.length;
    if (record === undefined) this.keys.splice(index, there);
    else this.keys.splice(index, there, [key, record]);
  }
}

/** A snapshot on a disk in memory, complete or partly received. */
export interface MemorySnapshot {
  readonly manifest: SnapshotManifest;
  /** Sealed chunks, by index. */
  readonly chunks: ReadonlyMap<number, Uint8Array>;
}

/**
 * The durable image of a data directory, in memory. It can be opened again and again, but only by one storage
 * at a time.
 */
export class MemoryDisk {
  readonly identity: FoundingIdentity;
  startCount = 0;
  readonly peers: Map<NodeId, PeerRecord>;
  /** The members of the groups besides home. */
  readonly groups: Map<GroupId, Membership>;
  readonly logs: Map<GroupId, MemoryLog>;
  readonly states: Map<GroupId, MemoryState>;
  readonly snapshots: Map<GroupId, MemorySnapshot>;
  /** Snapshots that are being received. */
  readonly received: Map<GroupId, MemorySnapshot>;
  /** States that no `install` has named, by group and number. The next start removes them. */
  readonly unusedStates: Map<`${GroupId}/${number}`, MemoryState>;

  constructor(identity: FoundingIdentity, from?: MemoryDisk) {
    this.identity = identity;
    this.startCount = from?.startCount ?? 0;
    this.peers = new Map(from?.peers);
    this.groups = new Map(from?.groups);
    this.logs = new Map();
    this.states = new Map();
    this.snapshots = new Map(from?.snapshots);
    this.received = new Map(from?.received);
    this.unusedStates = new Map(from?.unusedStates);
    for (const [group, log] of from?.logs ?? []) this.logs.set(group, new MemoryLog(log));
    for (const [group, state] of from?.states ?? []) this.states.set(group, new MemoryState(state));
  }

  copy(): MemoryDisk {
    return new MemoryDisk(this.identity, this);
  }

  genesis(group: GroupId): Membership {
    return this.groups.get(group) ?? this.identity.genesis;
  }

  removeGroup(group: GroupId): void {
    for (const table of [this.groups, this.logs, this.states, this.snapshots, this.received])
      table.delete(group);
  }

  log(group: GroupId): MemoryLog {
    return getOrSet(this.logs, group, () => new MemoryLog());
  }

  state(group: GroupId): MemoryState {
    return getOrSet(this.states, group, () => new MemoryState());
  }

  /** From here on the slot's record, if there is one, fails its checks. */
  damage(group: GroupId, at: Slot): void {
    this.log(group).damage(at);
  }

  /** From here on this chunk of the snapshot, if there is one, fails its checks. */
  damageChunk(group: GroupId, index: number): void {
    const snapshot = this.snapshots.get(group);
    const chunk = snapshot?.chunks.get(index);
    if (snapshot === undefined || chunk === undefined) return;
    const damaged = chunk.with(chunk.length - 1, (chunk.at(-1) ?? 0) ^ 1);
    const chunks = new Map(snapshot.chunks).set(index, damaged);
    this.snapshots.set(group, { ...snapshot, chunks });
  }
}

function setRow<Key, Content>(table: Map<Key, Content>, key: Key, content: Content | undefined): void {
  if (content === undefined) table.delete(key);
  else table.set(key, content);
}

function getOrSet<Key, Value>(map: Map<Key, Value>, key: Key, make: () => Value): Value {
  const known = map.get(key);
  if (known !== undefined) return known;
  const made = make();
  map.set(key, made);
  return made;
}
