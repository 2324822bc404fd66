import { assert, present } from "../../base/assert.ts";
import type { Slot } from "../../base/ids.ts";
import { PAGE_BYTES_MAX, WINDOW_BYTES, WINDOW_SLOTS } from "../../base/limits.ts";
import type { LogEntry, LogReader, RecoveredLog } from "./log-reader.ts";
import { SlotSet } from "./slot-set.ts";

/**
 * Maximum bytes of chosen, durable entries cached for slightly lagging members. A longer tail would outlive the young
 * generation of the heap, and only a full collection would free it.
 */
const TAIL_BYTES_MAX = 256 * 1024;
/** Maximum bytes of chosen entries awaiting a disk write. */
const UNWRITTEN_BYTES_MAX = 16 * 1024 * 1024;
/** Memory overhead per entry. */
const ENTRY_OVERHEAD_BYTES = 128;

interface EntryInMemory {
  readonly entry: LogEntry;
  /** The write batch that persists the entry, or 0 if it was read from disk. */
  readonly sequence: number;
}

/**
 * This node's view of the log. Every slot below the learned watermark is chosen. Above it are accepted entries,
 * possibly after an arbitrarily long gap, because a member votes regardless of its lag.
 *
 * Non-durable entries, a short tail below the watermark and up to one window above it are cached in memory. All other
 * entries come through the reader. A slot is damaged when this node accepted a value there and its record is lost. It
 * is never mistaken for an empty slot (I32).
 *
 * Invariants:
 * 1. `_firstKept <= _heldFrom <= _learned <= _end`, and none of them ever decreases.
 * 2. `_held` and `_damaged` are disjoint, and have only slots in [firstKept, end).
 * 3. An entry stays in `_held` until its batch is durable, unless it is replaced or falls below `_firstKept`.
 * 4. `_heldBytes` is the size of `_held`, and `_aheadBytes` the part of it at or above `_learned`.
 * 5. `_durableSequence` and `_learnedBytes` start at 0 in every process, and only grow.
 */
export class Log {
  readonly windowSlots: number;
  private readonly _reader: LogReader;
  private readonly _held = new Map<Slot, EntryInMemory>();
  private readonly _damaged: SlotSet;
  /** Repaired slots below the learned watermark. Cached until they are durable. */
  private _healing: Slot[] = [];
  private _firstKept: Slot;
  private _learned: Slot;
  private _end: Slot;
  private _durableSequence = 0;
  /** No entries below this slot are cached, except repaired ones. */
  private _heldFrom: Slot;
  private _heldBytes = 0;
  private _aheadBytes = 0;
  private _learnedBytes = 0;

  constructor(reader: LogReader, recovered: RecoveredLog, windowSlots = WINDOW_SLOTS) {
    assert(recovered.firstKept <= recovered.learned, "I16: first kept <= learned");
    this.windowSlots = windowSlots;
    this._reader = reader;
    this._firstKept = recovered.firstKept;
    this._learned = recovered.learned;
    this._heldFrom = recovered.learned;
    this._end = recovered.end > recovered.learned ? recovered.end : recovered.learned;
    this._damaged = new SlotSet(recovered.damaged);
  }

  get firstKept(): Slot {
    return this._firstKept;
  }

  /** All earlier slots are chosen, and stored locally unless damaged. */
  get learned(): Slot {
    return this._learned;
  }

  /** One past the highest slot ever accepted, learned or lost here. */
  get end(): Slot {
    return this._end;
  }

  get damagedCount(): number {
    return this._damaged.length;
  }

  /** All write batches up to this sequence number are durable. */
  get durableSequence(): number {
    return this._durableSequence;
  }

  /** Memory used by entries at or above the learned watermark. */
  get aheadBytes(): number {
    return this._aheadBytes;
  }

  /** Total bytes learned since startup. */
  get learnedBytes(): number {
    return this._learnedBytes;
  }

  /** Whether memory holds far more than the tail, because the disk is slower than the network. */
  get isBacklogged(): boolean {
    return this._heldBytes - this._aheadBytes > UNWRITTEN_BYTES_MAX + PAGE_BYTES_MAX;
  }

  isDamaged(slot: Slot): boolean {
    return this._damaged.has(slot);
  }

  /** The first damaged slot at or after `from` that is known to be chosen. Any member may have its value. */
  damagedBelowLearned(from = 0): Slot | undefined {
    const slot = this._damaged.firstFrom(from);
    return slot !== undefined && slot < this._learned ? slot : undefined;
  }

  /**
   * The lowest slot at or above `from` that this node still has to fetch: a damaged one, or the learned
   * watermark.
   */
  missingFrom(from: Slot): Slot {
    return this.damagedBelowLearned(from) ?? this._learned;
  }

  /** In ascending order. Slots may be repaired during iteration. */
  damagedSlots(): Iterable<Slot> {
    return this._damaged;
  }

  isInMemory(slot: Slot): boolean {
    return this._held.has(slot);
  }

  /** Whether no write is pending for this slot. */
  isDurable(slot: Slot): boolean {
    return (this._held.get(slot)?.sequence ?? 0) <= this._durableSequence;
  }

  /** The entry of a slot, unless the slot is empty or damaged. The one at the watermark stays in memory. */
  entry(slot: Slot): LogEntry | undefined {
    const found = this.read(slot);
    if (found === undefined || found === "damaged") return undefined;
    if (slot === this._learned && !this._held.has(slot)) this._hold(found, 0);
    return found;
  }

  /** The entry from memory or disk. Undefined when the slot is empty or truncated. */
  read(slot: Slot): LogEntry | "damaged" | undefined {
    const held = this._held.get(slot);
    if (held !== undefined) return held.entry;
    if (this._damaged.has(slot)) return "damaged";
    if (slot < this._firstKept || slot >= this._end) return undefined;
    const found = this._reader.read(slot);
    if (found !== undefined && found !== "damaged") return found;
    if (found === undefined && slot >= this._learned) return undefined;
    // A missing record below the learned watermark is a lost one, even if the reader finds nothing wrong.
    this._damaged.add(slot);
    return "damaged";
  }

  /** Stores an entry to be written in batch `sequence`. Replaces any previous or damaged entry in the slot. */
  store(entry: LogEntry, sequence: number): void {
    assert(entry.slot >= this._firstKept, "I16: nothing is stored below the first kept slot");
    if (entry.slot < this._learned) {
      assert(
        this._damaged.has(entry.slot) && entry.chosen,
        "I1: a learned slot is written again only to heal it",
      );
      this._healing.push(entry.slot);
    }
    this._damaged.delete(entry.slot);
    this._hold(entry, sequence);
    if (entry.slot >= this._end) this._end = (entry.slot + 1) as Slot;
    this._assertInvariants();
  }

  /** Advances the watermark by one slot, which must be chosen and stored locally. */
  advance(): void {
    const entry = present(this.entry(this._learned), "I14: a learned slot holds its value");
    this._aheadBytes -= sizeOf(entry);
    this._learnedBytes += entry.value.bytes.length;
    this._learned = (this._learned + 1) as Slot;
    if (this._learned > this._end) this._end = this._learned;
    this._evict();
    this._assertInvariants();
  }

  onDurable(sequence: number): void {
    assert(sequence >= this._durableSequence, "writes become durable in order");
    this._durableSequence = sequence;
    if (this._healing.length > 0) {
      this._healing = this._healing.filter((slot) => !this._dropDurable(slot));
    }
    if (this._end > this._learned + this.windowSlots || this._aheadBytes > WINDOW_BYTES) {
      for (const slot of this._held.keys()) if (slot > this._learned) this._dropDurable(slot);
    }
    this._evict();
    this._assertInvariants();
  }

  truncate(below: Slot): void {
    assert(below <= this._learned, "I17: only learned slots are truncated");
    assert(below >= this._firstKept, "I16: the first kept slot never decreases");
    for (let slot = this._firstKept; slot < below; slot = (slot + 1) as Slot) this._drop(slot);
    this._damaged.deleteBelow(below);
    this._healing = this._healing.filter((slot) => slot >= below);
    this._firstKept = below;
    if (this._heldFrom < below) this._heldFrom = below;
    this._assertInvariants();
  }

  /** Call after installing a state that covers all slots below `watermark`. Later entries are unchanged. */
  install(watermark: Slot): void {
    assert(watermark >= this._firstKept, "I16: no gap between an installed state and the log");
    for (const slot of this._held.keys()) if (slot < watermark) this._drop(slot);
    this._damaged.deleteBelow(watermark);
    this._healing = this._healing.filter((slot) => slot >= watermark);
    this._firstKept = watermark;
    if (this._learned < watermark) this._learned = watermark;
    if (this._end < watermark) this._end = watermark;
    if (this._heldFrom < watermark) this._heldFrom = watermark;
    this._assertInvariants();
  }

  private _assertInvariants(): void {
    assert(this._firstKept <= this._heldFrom, "I16: the cached tail starts within the log");
    assert(this._heldFrom <= this._learned, "only learned slots leave the cached tail");
    assert(this._learned <= this._end, "I16: learned <= end");
    assert(this._aheadBytes >= 0 && this._aheadBytes <= this._heldBytes, "I39: cached bytes add up");
  }

  private _hold(entry: LogEntry, sequence: number): void {
    this._drop(entry.slot);
    this._held.set(entry.slot, { entry, sequence });
    this._heldBytes += sizeOf(entry);
    if (entry.slot >= this._learned) this._aheadBytes += sizeOf(entry);
  }

  private _drop(slot: Slot): void {
    const held = this._held.get(slot);
    if (held === undefined) return;
    this._held.delete(slot);
    this._heldBytes -= sizeOf(held.entry);
    if (slot >= this._learned) this._aheadBytes -= sizeOf(held.entry);
  }

  /** Returns false if the entry cannot be evicted because it is not durable yet. */
  private _dropDurable(slot: Slot): boolean {
    if (!this.isDurable(slot)) return false;
    this._drop(slot);
    return true;
  }

  private _evict(): void {
    while (this._heldBytes - this._aheadBytes > TAIL_BYTES_MAX && this._heldFrom < this._learned) {
      if (!this._dropDurable(this._heldFrom)) return;
      this._heldFrom = (this._heldFrom + 1) as Slot;
    }
  }
}

function sizeOf(entry: LogEntry): number {
  return entry.value.bytes.length + ENTRY_OVERHEAD_BYTES;
}
