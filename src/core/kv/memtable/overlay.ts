import { assert } from "../../base/assert.ts";
import { compareBytes } from "../../base/bytes.ts";
import type { Slot } from "../../base/ids.ts";
import type { ChangeRecord } from "../history/change-record.ts";
import { ROW_HEADER_BYTES } from "../history/event-layout.ts";
import { knownHeads, knownRecords } from "../history/known-keys.ts";
import type { KeyHead, KeyInterval, KeyRecord, ListedHead } from "../key-record.ts";
import { keyHash } from "../key-text.ts";
import { type MustPause, NEVER, type Pausable, runToEnd } from "../pausable.ts";
import type { SlotEffects } from "../slot-effects.ts";
import type { AppliedState, Counted, EventRow, KnownKeys, Scanner, StoredCount } from "../state.ts";
import type { FlushBatch } from "./flush-batch.ts";
import { Generation } from "./generation.ts";
import { NOWHERE } from "./key-index.ts";
import type { PackedChanges } from "./packed-changes.ts";
import { eventRowsInPlace, type PackedKeyRow, packedEventRows } from "./packed-rows.ts";
import { releaseBlocks } from "./spare-blocks.ts";

/** Keys and their content, in key order. */
type Items<Content> = Iterable<readonly [Uint8Array, Content]>;

/**
 * Layers applied but unflushed effects over the on-disk state, giving reads a merged view. Effects accumulate in
 * generations of complete slots, which are released oldest first once durable.
 */
export class Overlay implements AppliedState, Scanner {
  readonly #base: AppliedState;
  /** Ascending and contiguous. */
  readonly #generations: Generation[] = [];
  /** The generation currently accepting slots. All others are sealed. */
  #open: Generation | undefined;
  /**
   * The changes of all generations, newest first, plus the most recently flushed one, which duplicates the base but is
   * faster to read.
   */
  readonly #searched: PackedChanges[] = [];
  #watermark: Slot;
  #next: Slot;
  #bytes = 0;
  /** The part of `#bytes` that belongs to the open generation. */
  #openBytes = 0;
  /** Set while a slot is being added. Sealing must wait, because a generation contains only complete slots. */
  #adding: { mustSeal: boolean } | undefined;

  /** `base` contains all slots below `watermark`. */
  constructor(base: AppliedState, watermark: Slot) {
    this.#base = base;
    this.#watermark = watermark;
    this.#next = watermark;
  }

  /** Approximate memory used by unflushed slots; 0 only if there are none. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Approximately what the flushes will write. Unlike `bytes`, it does not jump when a block is allocated. */
  get filledBytes(): number {
    return this.#generations.reduce((sum, { bytes, changes }) => sum + bytes - changes.unfilledBytes, 0);
  }

  /** Memory used by the oldest generation if it is sealed, otherwise 0. */
  get sealedBytes(): number {
    const oldest = this.#generations.at(0);
    return oldest === undefined || oldest === this.#open ? 0 : oldest.bytes;
  }

  /** Whether another sealed generation is queued behind the oldest. */
  get isPilingUp(): boolean {
    return this.#generations.length > (this.#open === undefined ? 1 : 2);
  }

  /** Number of deleted keys in sealed generations that a range scan may have to skip. */
  sealedDeletesIn(interval: KeyInterval): number {
    return this.#generations.reduce(
      (sum, one) => sum + (one === this.#open ? 0 : one.deletesIn(interval)),
      0,
    );
  }

  countStored(interval: KeyInterval, keysMax: number): StoredCount | undefined {
    return this.#base.countStored?.(interval, keysMax);
  }

  countFirst({ start, end }: KeyInterval, rowsMax: number): Counted | undefined {
    const stored = this.countStored({ start, end }, rowsMax);
    if (stored === undefined) return undefined;
    let [keys, rows] = [stored.keys, 0];
    for (const [key, row] of this.#merged([], { start, end: stored.nextKey ?? end }, (row) => row)) {
      if (rows++ === rowsMax) {
        const shorter = this.countFirst({ start, end: key }, rowsMax);
        return shorter && { keys: shorter.keys, nextKey: key };
      }
      keys += Number(!row.isDeleted) - Number(this.#base.head(key) !== undefined);
    }
    return { keys, nextKey: stored.nextKey };
  }

  /** Number of applied but unflushed slots. */
  get slots(): number {
    return this.#next - this.#watermark;
  }

  add(effects: SlotEffects): void {
    runToEnd(this.adding(effects, NEVER));
  }

  /** Reads are not allowed during a pause, because the slot is only partly added. */
  *adding(effects: SlotEffects, mustPause: MustPause): Pausable<void> {
    assert(effects.slot === this.#next, "I14: effects come in the order of their slots");
    const generation = this.#opened();
    this.#next = (effects.slot + 1) as Slot;
    const adding = { mustSeal: false };
    this.#adding = adding;
    yield* generation.adding(effects, mustPause);
    this.#adding = undefined;
    const { bytes } = generation;
    this.#bytes += bytes - this.#openBytes;
    this.#openBytes = bytes;
    if (generation.isFull || adding.mustSeal) this.seal();
  }

  /** The buffer for writing the next slot's changes directly. Its other effects must be added in the same iteration. */
  nextChanges(): PackedChanges {
    return this.#opened().changes;
  }

  /** Closes the open generation, if there is one, so that it can be flushed. */
  seal(): void {
    if (this.#adding !== undefined) {
      this.#adding.mustSeal = true;
      return;
    }
    this.#openBytes = 0;
    this.#open = undefined;
  }

  get(key: Uint8Array, hash = keyHash(key)): KeyRecord | undefined {
    for (const changes of this.#searched) {
      const row = changes.get(key, hash);
      if (row !== undefined) return row.record;
    }
    return this.#base.get(key);
  }

  head(key: Uint8Array, hash = keyHash(key)): KeyHead | undefined {
    for (const changes of this.#searched) {
      const number = changes.numberOf(key, hash);
      if (number !== NOWHERE) return changes.headOf(number);
    }
    return this.#base.head(key);
  }

  valueBytes(key: Uint8Array): number {
    const hash = keyHash(key);
    for (const changes of this.#searched) {
      const row = changes.get(key, hash);
      if (row !== undefined) return row.inPlace().record?.value.length ?? 0;
    }
    return this.#base.valueBytes?.(key) ?? this.#base.get(key)?.value.length ?? 0;
  }

  /** A key whose delete is not on disk yet has size 0, as in `scanHeads`. */
  valueSizes(start: Uint8Array, end: Uint8Array | undefined): Items<number> {
    const sizeOf = (row: PackedKeyRow) => row.inPlace().record?.value.length ?? 0;
    return this.#merged(this.#base.valueSizes?.(start, end) ?? [], { start, end }, sizeOf);
  }

  range(start: Uint8Array, end: Uint8Array | undefined): Items<KeyRecord> {
    return this.#merged(this.#base.range(start, end), { start, end }, ({ record }) => record);
  }

  heads(start: Uint8Array, end: Uint8Array | undefined): Items<ListedHead> {
    return this.#merged(this.#base.heads(start, end), { start, end }, (row) => row.inPlace().record);
  }

  scanRecords(start: Uint8Array, end: Uint8Array | undefined): KnownKeys<KeyRecord> {
    return this.#merged<KeyRecord | 0>(
      this.#base.range(start, end),
      { start, end },
      (row) => row.record ?? 0,
    );
  }

  scanHeads(start: Uint8Array, end: Uint8Array | undefined): KnownKeys<ListedHead> {
    const contentOf = (row: PackedKeyRow) => row.inPlace().record ?? 0;
    return this.#merged<ListedHead | 0>(this.#base.heads(start, end), { start, end }, contentOf);
  }

  *replaced(key: Uint8Array): Iterable<KeyRecord> {
    yield* this.#base.replaced(key);
    // Until a change is flushed, the record that it replaced is still in place.
    const stored = this.#base.get(key);
    if (stored !== undefined) yield stored;
    for (const { changes } of this.#generations) {
      const arrived = changes.arrivedRecord(key);
      if (arrived !== undefined) yield arrived;
    }
  }

  hiddenBy({ key, revision, previousRevision }: ChangeRecord): KeyRecord | undefined {
    const first = this.#firstRevision();
    // The previous change is expensive to find only if it is no longer in memory.
    if (revision < first || previousRevision >= first) return undefined;
    const record = this.#searched[this.#generations.length]?.get(key)?.record ?? this.#base.get(key);
    return record?.modRevision === previousRevision ? record : undefined;
  }

  tombstone(key: Uint8Array): number | undefined {
    for (let index = this.#generations.length - 1; index >= 0; index--) {
      const row = this.#generations[index]?.tombstone(key);
      if (row !== undefined) return row.revision;
    }
    return this.#base.tombstone(key);
  }

  tombstones(start: Uint8Array, end: Uint8Array | undefined): Items<number> {
    return this.#merged(this.#base.tombstones(start, end), { start, end }, (row) =>
      row.isDeleted ? this.tombstone(row.key) : undefined,
    );
  }

  /**
   * After a large delete, `heads` skips all unflushed rows before it finds its next key, and `tombstones` does so after
   * many puts. An incremental read would repeat that work in every iteration. A merged list yields every row instead.
   */
  knownHeads(start: Uint8Array, end: Uint8Array | undefined): KnownKeys<ListedHead> {
    const contentOf = (row: PackedKeyRow) => row.inPlace().record ?? this.tombstone(row.key) ?? 0;
    return this.#merged(knownHeads(this.#base, { start, end }), { start, end }, contentOf);
  }

  knownRecords(start: Uint8Array, end: Uint8Array | undefined): KnownKeys<KeyRecord> {
    const contentOf = (row: PackedKeyRow) => row.record ?? this.tombstone(row.key) ?? 0;
    return this.#merged(knownRecords(this.#base, { start, end }), { start, end }, contentOf);
  }

  *eventRows(from: number, part = 0): Iterable<EventRow> {
    // Most watches need only unflushed changes, which requires no disk read.
    if (from < this.#firstRevision()) yield* this.#base.eventRows(from, part);
    for (const { changes } of this.#generations) yield* packedEventRows(changes, from, part);
  }

  peekEventRow(from: number, part: number): Uint8Array | undefined {
    if (from < this.#firstRevision()) return this.#base.peekEventRow?.(from, part);
    for (const { changes } of this.#generations)
      for (const row of eventRowsInPlace(changes, from, part)) return row.encoded.subarray(ROW_HEADER_BYTES);
    return undefined;
  }

  /**
   * The next batch to flush: the oldest generation, once it is sealed and all of its slots are below `limit`, up to
   * which the log is durable. Has no side effects.
   */
  nextFlush(limit: Slot): FlushBatch | undefined {
    const oldest = this.#generations.at(0);
    return oldest === undefined || oldest === this.#open || oldest.watermark > limit
      ? undefined
      : oldest.flushBatch();
  }

  /** Call once the batch up to `watermark` is durable and visible in the base. */
  flushed(watermark: Slot): void {
    const generation = this.#generations.shift();
    assert(
      generation !== this.#open && generation?.watermark === watermark,
      `I18: flushed up to ${watermark}, which was not sealed`,
    );
    // Storage may still read this batch's blocks for a snapshot, but not the previous batch's.
    for (const { blocks } of this.#searched.splice(this.#generations.length + 1)) releaseBlocks(blocks);
    this.#bytes -= generation.bytes;
    this.#watermark = watermark;
  }

  /** The revision of the first unflushed change, or infinity if there is none. */
  #firstRevision(): number {
    for (const { changes } of this.#generations)
      if (changes.firstRevision !== undefined) return changes.firstRevision;
    return Number.POSITIVE_INFINITY;
  }

  #opened(): Generation {
    if (this.#open !== undefined) return this.#open;
    const generation = new Generation(this.#next);
    this.#open = generation;
    this.#generations.push(generation);
    this.#searched.unshift(generation.changes);
    return generation;
  }

  #merged<Content>(
    base: Items<Content>,
    interval: KeyInterval,
    contentOf: (row: PackedKeyRow) => Content | undefined,
  ): Items<Content> {
    return this.#generations.reduce(
      (older, { changes }) => overlaid(older, changes.within(interval), contentOf),
      base,
    );
  }
}

/** Merges newer rows into older items. A row hides the item of its key, and is omitted if it has no content. */
function* overlaid<Content>(
  older: Items<Content>,
  newer: Iterable<PackedKeyRow>,
  contentOf: (row: PackedKeyRow) => Content | undefined,
): Items<Content> {
  const rows = newer[Symbol.iterator]();
  let own = rows.next();
  for (const item of older) {
    let order = 1;
    for (; own.done !== true; own = rows.next()) {
      const { key } = own.value;
      order = compareBytes(key, item[0]);
      if (order >= 0) break;
      const content = contentOf(own.value);
      if (content !== undefined) yield [key, content];
    }
    const isHidden = own.done !== true && order === 0;
    if (!isHidden) yield item;
  }
  for (; own.done !== true; own = rows.next()) {
    const content = contentOf(own.value);
    if (content !== undefined) yield [own.value.key, content];
  }
}
