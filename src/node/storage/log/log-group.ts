import { assert } from "../../../core/base/assert.ts";
import { type GroupId, offsetSlot, type Slot } from "../../../core/base/ids.ts";
import type { Crypto, Fatal } from "../../../core/base/seams.ts";
import type { Write } from "../../../core/paxos/effects.ts";
import type { LogEntry, LogReader, RecoveredLog } from "../../../core/paxos/log/log-reader.ts";
import { SlotSet } from "../../../core/paxos/log/slot-set.ts";
import { cutEntry, type EntryRow, joinEntry } from "../format/entry-rows.ts";
import { membershipOperation } from "../format/membership-record.ts";
import type { RowOperation } from "../format/record.ts";
import { makeRecord, RECORD_TYPE } from "../format/record.ts";
import { entryKey, groupKey, readSlot } from "../format/schema.ts";
import { Fingerprint } from "./fingerprint.ts";
import type { HeldEntry, RecoveredGroup } from "./log-recovery.ts";
import type { LogSummary } from "./log-summary.ts";
import type { RowReader } from "./recent-rows.ts";
import { encodeSummary } from "./summary-record.ts";

/**
 * Under load truncated rows are removed in bulk, at least this many slots at once. LMDB does that several
 * times faster than one by one.
 */
const GARBAGE_SLOTS_MIN = 50;
/** Limits per deletion batch, so that an Accept is never blocked for long. */
const GARBAGE_SLOTS_MAX = 500;
const GARBAGE_ROWS_MAX = 1000;

export interface LogGroupParts {
  readonly log: RowReader;
  readonly crypto: Crypto;
  readonly fatal: Fatal;
}

/**
 * One group's log. Converts writes to rows, and caches the metadata needed to overwrite and verify them.
 *
 * Invariants:
 * 1. `#summary`, `#held`, `#fingerprint` and `#damaged` include the commit in progress. `#durableFirstKept`,
 *    `#durableLearned` and `#unreadable` follow them in `onDurable`.
 * 2. `sweptBelow <= #garbageFrom <= #durableFirstKept <= #summary.firstKept`, and all four only grow.
 * 3. `#held` has only slots in [learned, end). `#fingerprint` matches it unless a slot there is damaged.
 * 4. `#damaged` is a subset of `#unreadable`, and gains no slot after startup.
 */
export class LogGroup implements LogReader {
  readonly recovered: RecoveredLog;
  readonly #parts: LogGroupParts;
  readonly #group: GroupId;
  readonly #key: Uint8Array;
  readonly #summary: LogSummary;
  readonly #held: Map<Slot, HeldEntry>;
  /** Covers everything ever written at or above `learned`, including lost entries. */
  #fingerprint: Fingerprint;
  /** Slots without an intact record once the planned writes are durable. */
  readonly #damaged: SlotSet;
  /** The damaged slots as of the last durable commit. Readers use these. */
  #unreadable: SlotSet;
  /** The slots that the commit in progress has put in `#held`. Empty between commits. */
  readonly #unwritten = new Set<Slot>();
  #durableFirstKept: Slot;
  #durableLearned: Slot;
  #garbageFrom: Slot;
  /** All rows below this slot are known to be durably deleted. */
  sweptBelow: Slot;

  constructor(parts: LogGroupParts, group: GroupId, found: RecoveredGroup) {
    this.#parts = parts;
    this.#group = group;
    this.#key = groupKey(group);
    this.#summary = found.summary;
    this.#held = found.held;
    this.#fingerprint = found.fingerprint;
    this.#damaged = found.damaged;
    this.#unreadable = new SlotSet(found.damaged);
    this.#durableFirstKept = found.summary.firstKept;
    this.#durableLearned = found.summary.learned;
    this.#garbageFrom = found.garbageFrom;
    this.sweptBelow = found.garbageFrom;

    this.recovered = recoveredLog(found);
  }

  /**
   * Appends the rows of `writes` to `operations`. The writes are considered issued from now on, and durable after
   * `onDurable`.
   */
  plan(writes: readonly Write[], operations: RowOperation[]): void {
    for (const write of writes) this.#planWrite(write, operations);
    for (const write of writes) {
      if (write.kind === "entry") this.#summary.assertAccepted(write.entry);
    }
    this.#summary.assertMembership();
    this.#summary.assertOrder();
    this.#settleFingerprint();
    const body = encodeSummary({ summary: this.#summary, fingerprint: this.#fingerprint });
    const value = makeRecord(this.#parts.crypto, RECORD_TYPE.logSummary, this.#key, body);
    operations.push({ table: "groups", key: this.#key, value });
  }

  /** The number of entries at and above the learned watermark. */
  get unlearnedEntries(): number {
    return this.#held.size;
  }

  /** Whether rows of truncated slots are still on the disk. */
  get hasGarbage(): boolean {
    return this.#garbageFrom < this.#durableFirstKept;
  }

  /** All rows below this slot are scheduled for deletion. */
  get garbageFrom(): Slot {
    return this.#garbageFrom;
  }

  /** Whether enough truncated rows have accumulated to delete them even under load. */
  get hasMuchGarbage(): boolean {
    return this.#durableFirstKept - this.#garbageFrom >= GARBAGE_SLOTS_MIN;
  }

  onDurable(): void {
    assert(this.#durableFirstKept <= this.#summary.firstKept, "I16: the first kept slot never decreases");
    assert(this.#durableLearned <= this.#summary.learned, "I15: the durable watermark never decreases");
    this.#durableFirstKept = this.#summary.firstKept;
    this.#durableLearned = this.#summary.learned;
    this.#unwritten.clear();
    if (this.#unreadable.length > 0) this.#unreadable = new SlotSet(this.#damaged);
  }

  read(slot: Slot): LogEntry | "damaged" | undefined {
    if (slot < this.#summary.firstKept) return undefined;
    if (this.#unreadable.has(slot)) return "damaged";
    if (slot >= this.#summary.learned && !this.#held.has(slot)) return undefined;
    const { log, crypto, fatal } = this.#parts;
    let rows: EntryRow[];
    try {
      rows = [...log.range("entries", this.#rowsOf(slot))];
    } catch (error) {
      return fatal(`log: slot ${slot} cannot be read`, error);
    }
    if (rows.length === 0) return this.#wasWritten(slot) ? "damaged" : undefined;
    return joinEntry(crypto, slot, rows)?.entry ?? "damaged";
  }

  /** Whether this slot has durable rows. There are no gaps below the learned watermark. */
  #wasWritten(slot: Slot): boolean {
    return slot < this.#durableLearned || (this.#held.has(slot) && !this.#unwritten.has(slot));
  }

  #planWrite(write: Write, operations: RowOperation[]): void {
    switch (write.kind) {
      case "promised":
        this.#summary.onPromised(write.ballot);
        return;
      case "entry":
        this.#summary.onEntry(write.entry);
        this.#planEntry(write.entry, operations);
        return;
      case "learned":
        this.#planLearned(write.watermark, write.digest);
        return;
      case "membership": {
        this.#summary.onMembership(write);
        operations.push(membershipOperation(this.#parts.crypto, this.#group, write));
        return;
      }
      case "truncate":
        this.#summary.onTruncate(write.below);
        this.#damaged.deleteBelow(write.below);
        return;
      case "install":
        this.#planInstall(write.watermark, write.digest);
        return;
    }
  }

  #planEntry(entry: LogEntry, operations: RowOperation[]): void {
    const { slot, ballot } = entry;
    const old = this.#held.get(slot);
    if (old !== undefined && !entry.chosen) {
      assert(ballot >= old.ballot, `I6: slot ${slot} would go from ballot ${old.ballot} back to ${ballot}`);
    }
    const rows: EntryRow[] = [];
    const checksum = cutEntry(this.#parts.crypto, this.#group, entry, rows);
    for (const { key, value } of rows) operations.push({ table: "entries", key, value });
    this.#planLeftovers(slot, rows.length, operations);
    this.#damaged.delete(slot);
    if (slot < this.#summary.learned) return;
    if (old !== undefined) this.#fingerprint.remove(old);
    const mark = { slot, ballot, checksum, rowCount: rows.length };
    this.#fingerprint.add(mark);
    this.#held.set(slot, mark);
    this.#unwritten.add(slot);
  }

  /** Removes leftover rows from a longer, older value in the same slot. */
  #planLeftovers(slot: Slot, rowCount: number, operations: RowOperation[]): void {
    const old = this.#held.get(slot);
    const known = old !== undefined && !this.#damaged.has(slot);
    if (known) {
      for (let chunk = rowCount; chunk < old.rowCount; chunk++) {
        operations.push({ table: "entries", key: entryKey(this.#group, slot, chunk), value: undefined });
      }
    } else if (slot < this.#summary.learned || this.#damaged.has(slot)) {
      const bounds = { ...this.#rowsOf(slot), start: entryKey(this.#group, slot, rowCount) };
      for (const key of this.#parts.log.keys("entries", bounds)) {
        operations.push({ table: "entries", key, value: undefined });
      }
    }
  }

  #planLearned(watermark: Slot, digest: number): void {
    const from = this.#summary.learned;
    this.#summary.onLearned(watermark, digest, (slot) => this.#held.has(slot) && !this.#damaged.has(slot));
    for (let at = from; at < watermark; at = offsetSlot(at, 1)) {
      const mark = this.#held.get(at);
      if (mark !== undefined) this.#fingerprint.remove(mark);
      this.#held.delete(at);
    }
  }

  /** Entries below the watermark become garbage. Entries accepted above it stay. */
  #planInstall(watermark: Slot, digest: number): void {
    this.#summary.onInstall(watermark, digest);
    this.#damaged.deleteBelow(watermark);
    for (const [slot, mark] of this.#held) {
      if (slot >= watermark) continue;
      this.#fingerprint.remove(mark);
      this.#held.delete(slot);
    }
  }

  /**
   * While a slot above the learned watermark is damaged, the fingerprint keeps counting the lost entry, so that the
   * next startup finds the mismatch again. Once all slots are repaired, it is recomputed from the stored entries.
   */
  #settleFingerprint(): void {
    if (this.#unreadable.length === 0) return;
    if (this.#damaged.firstFrom(this.#summary.learned) !== undefined) return;
    this.#fingerprint = new Fingerprint();
    for (const mark of this.#held.values()) this.#fingerprint.add(mark);
  }

  /** Returns operations that delete the oldest garbage, which is then treated as removed. */
  planRemoval(): RowOperation[] {
    const operations: RowOperation[] = [];
    // Only slots that are durably truncated, because the rows of a commit in progress are not visible yet.
    const below = this.#durableFirstKept;
    const bounds = {
      start: entryKey(this.#group, this.#garbageFrom, 0),
      end: entryKey(this.#group, below, 0),
    };
    let next = below;
    let slots = 0;
    let current: Slot | undefined;
    for (const key of this.#parts.log.keys("entries", bounds)) {
      const slot = readSlot(key);
      if (slot !== current) slots++;
      if (operations.length === GARBAGE_ROWS_MAX || slots > GARBAGE_SLOTS_MAX) {
        next = slot;
        break;
      }
      current = slot;
      operations.push({ table: "entries", key, value: undefined });
    }
    this.#garbageFrom = next;
    return operations;
  }

  #rowsOf(slot: Slot): { start: Uint8Array; end: Uint8Array } {
    return {
      start: entryKey(this.#group, slot, 0),
      end: entryKey(this.#group, offsetSlot(slot, 1), 0),
    };
  }
}

/** A group's log, as passed to its replica at startup. */
export function recoveredLog(
  found: Omit<RecoveredGroup, "fingerprint" | "held" | "garbageFrom">,
): RecoveredLog {
  const { promised, acceptedMax, firstKept, learned, digest, end } = found.summary;
  const damaged = new SlotSet(found.damaged);
  return { promised, acceptedMax, firstKept, learned, digest, end, membership: found.membership, damaged };
}
