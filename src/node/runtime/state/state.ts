import { assert, broken, present } from "../../../core/base/assert.ts";
import type { Bounds } from "../../../core/base/bounds.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import type { GroupId, Slot } from "../../../core/base/ids.ts";
import { KEY_BYTES_MAX, OVERLAY_BYTES_MAX, SLOT_KEYS_MAX } from "../../../core/base/limits.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { invalidIntervalReason } from "../../../core/kv/arguments/invalid-reasons.ts";
import type { Batch } from "../../../core/kv/command.ts";
import { keysOfOperation } from "../../../core/kv/command.ts";
import type { EventReader } from "../../../core/kv/history/change-record.ts";
import { EventHistory } from "../../../core/kv/history/event-history.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { type AppliedSlot, Machine } from "../../../core/kv/machine.ts";
import { Overlay } from "../../../core/kv/memtable/overlay.ts";
import type { SizeOf } from "../../../core/kv/operations/value-cost.ts";
import type { CommandOutcome } from "../../../core/kv/outcome.ts";
import { type MustPause, NEVER, type Pausable } from "../../../core/kv/pausable.ts";
import type { AppliedState } from "../../../core/kv/state.ts";
import type { ChosenEntry } from "../../../core/paxos/effects.ts";
import type { LogReader } from "../../../core/paxos/log/log-reader.ts";
import type { Value } from "../../../core/paxos/value.ts";
import { decodeBatch } from "../../../core/wire/commands/command-codec.ts";
import { scanFastPuts } from "../../../core/wire/fast-path/fast-commands.ts";
import type { CommitTimer, Scrub, StateSpace, StateStorage, Storage } from "../../storage/storage.ts";
import { Backlog } from "./backlog.ts";
import { FlushMarks } from "./flush-marks.ts";
import { Flusher } from "./flusher.ts";
import { StateHashes } from "./state-hashes.ts";

export interface StateSources {
  readonly storage: Pick<Storage, "state">;
  readonly crypto: Pick<Crypto, "crc32">;
  readonly bounds?: Bounds;
  /** The source of values that were learned before startup. */
  readonly log: LogReader;
}

/**
 * | life            | what happens to the state on disk                                  | applies slots | begins flushes |
 * |-----------------|--------------------------------------------------------------------|---------------|----------------|
 * | `live`          | nothing; only now may a snapshot of it begin                       | yes           | yes            |
 * | `defragmenting` | it is copied into a smaller file                                   | yes           | yes            |
 * | `draining`      | a fetched state is ready, and waits until this one's writes end    | yes           | no             |
 * | `replacing`     | the commit that switches to the fetched state is under way         | no            | no             |
 */
type Life = "live" | "defragmenting" | "draining" | "replacing";

/** Only `endReplacement` exits the `replacing` state. */
const NEXT_LIVES: Readonly<Record<Life, readonly Life[]>> = {
  live: ["live", "defragmenting", "draining"],
  defragmenting: ["live"],
  draining: ["draining", "live", "replacing"],
  replacing: [],
};

type Totals = Pick<Machine, "hasBegun" | "revision" | "keyCount">;

/** An on-disk state and its in-memory structures. Installing a snapshot replaces all of them. */
interface Loaded {
  readonly disk: StateStorage;
  readonly machine: Machine;
  /** An overlay of applied rows that are not yet on disk. */
  readonly overlay: Overlay;
  readonly events: EventHistory;
  readonly backlog: Backlog;
  readonly flusher: Flusher;
  readonly marks: FlushMarks;
  /** The partially applied slot. */
  paused?:
    | {
        readonly value: Value;
        readonly work: Pausable<readonly CommandOutcome[]>;
        readonly before: Totals;
      }
    | undefined;
}

/**
 * A group's replicated state on this node. Applies chosen slots in order, exactly once, and flushes the changes to
 * disk. Reads see the last applied slot.
 */
export class State {
  readonly #group: GroupId;
  readonly #sources: StateSources;
  /** The hashes at recent watermarks, for comparison with other members. */
  readonly hashes: StateHashes;
  /** The keys that slots have deleted since startup, and the revision of the last one. */
  readonly deleted = { keys: 0, keyBytes: 0, revision: 0 };
  #loaded: Loaded;
  /** All lower slots are flushed. */
  #durable: Slot;
  /** The flush watermark that an operator is waiting for. */
  #awaited = 0;
  #learnedDurable: Slot;
  #life: Life = "live";

  /** The on-disk log holds every chosen slot from the state's watermark up to `learned`. */
  constructor(group: GroupId, sources: StateSources, learned: Slot) {
    this.#group = group;
    this.#sources = sources;
    this.hashes = new StateHashes(sources.crypto);
    this.#learnedDurable = learned;
    this.#loaded = this.#load(learned);
    this.#durable = this.#loaded.disk.recovered.watermark;
  }

  /** Executes commands, and holds the non-key state: leases, principals and cluster time. */
  get machine(): Machine {
    return this.#loaded.machine;
  }

  /** As of the last applied slot, even while the next one is partially applied. */
  get totals(): Totals {
    return this.#loaded.paused?.before ?? this.machine;
  }

  /** The keys as of the last applied slot. */
  get reader(): AppliedState {
    return this.#loaded.overlay;
  }

  /** An upper bound on the size of a key's value. The key may come from a request that is not validated yet. */
  readonly sizeOf: SizeOf = (key) =>
    key.length > KEY_BYTES_MAX || this.#isIdle() ? 0 : this.#loaded.overlay.valueBytes(key);

  /** The size of each key of an interval, with its value. The interval may not be validated yet either. */
  *sizesIn({ start, end }: KeyInterval): Iterable<number> {
    if (invalidIntervalReason(start, end) !== undefined || this.#isIdle()) return;
    for (const [key, bytes] of this.#loaded.overlay.valueSizes(start, end)) yield key.length + bytes;
  }

  /** The retained history of key changes. */
  get events(): EventReader {
    return this.#loaded.events;
  }

  /** All lower slots are applied. */
  get applied(): Slot {
    return this.#loaded.backlog.next;
  }

  /** All lower slots are flushed. */
  get durable(): Slot {
    return this.#durable;
  }

  /** The chosen values of all lower slots are durable in the log. */
  get learnedDurable(): Slot {
    return this.#learnedDurable;
  }

  /** Bytes in use on disk. */
  get bytes(): number {
    return this.#loaded.disk.bytes();
  }

  /** The state's share of its group's disk usage. */
  get space(): StateSpace & { readonly unflushedBytes: number } {
    const { disk, overlay } = this.#loaded;
    return { unflushedBytes: overlay.filledBytes, ...(disk.space ?? { spareBytes: 0, rewrittenBytes: 0 }) };
  }

  /** Undefined if the state is not stored on disk. */
  get scrub(): Scrub | undefined {
    return this.#loaded.disk.scrub;
  }

  get snapshotBytesMax(): number {
    return this.#loaded.disk.snapshotBytesMax();
  }

  /** The bytes that unflushed slots add to a snapshot, which includes concurrent flushes and stores values twice. */
  get snapshotGrowthBytes(): number {
    return 2 * this.#loaded.overlay.bytes;
  }

  /** Whether there is no usable state. Nothing is applied or read in that case. */
  get isLost(): boolean {
    return this.#loaded.disk.isLost;
  }

  /** Why the state is quarantined; undefined when it is not. */
  get quarantine(): string | undefined {
    return this.#loaded.disk.quarantine;
  }

  /** Why reads are rejected, or undefined if they are served. */
  get refusal(): Failure | undefined {
    if (!this.isLost) return undefined;
    const message =
      this.quarantine === undefined
        ? "this replica has lost its state and is fetching it from another member; try another node"
        : "this replica's state is corrupt, so it is fenced; try another node";
    return failure("behind", "not_applied", message);
  }

  /** Whether the cluster has executed any command since it was bootstrapped, as far as this node can tell. */
  get hasBegun(): boolean {
    return this.isLost || this.totals.hasBegun;
  }

  /** Whether the effects of more slots fit in memory. If not, a leader admits nothing. */
  get hasCapacity(): boolean {
    const { overlay, disk } = this.#loaded;
    // A flush frees memory only when it completes. Counting its progress turns one multi-second stall into many short ones.
    return overlay.bytes - (disk.flushedPart ?? 0) * overlay.sealedBytes < OVERLAY_BYTES_MAX;
  }

  /** Whether more slots are ready to apply. */
  get isBehind(): boolean {
    return !this.#isIdle() && !this.#loaded.backlog.isEmpty && this.hasCapacity;
  }

  /** Adds chosen slots, which must be ascending and contiguous. */
  add(chosen: readonly ChosenEntry[]): void {
    if (!this.#isIdle()) this.#loaded.backlog.add(chosen);
  }

  /** The next value to apply, if it is known and its effects fit in memory. */
  next(): Value | undefined {
    if (this.#isIdle() || !this.hasCapacity) return undefined;
    return this.#loaded.paused?.value ?? this.#loaded.backlog.first(this.#learnedDurable);
  }

  /**
   * Applies the value returned by `next`, and returns its command results. `batch` is the decoded value, if available.
   * Returns undefined if it paused; call again with the same value to resume.
   */
  apply(value: Value, batch?: Batch, mustPause = NEVER): readonly CommandOutcome[] | undefined {
    const loaded = this.#loaded;
    assert(!this.#isIdle(), "I19: nothing is applied to a state that is lost or being replaced");
    assert((loaded.paused?.value ?? value) === value, "I14: a paused slot continues with its own value");
    const work = loaded.paused?.work ?? this.#applying(value, batch, mustPause);
    const { hasBegun, revision, keyCount } = this.totals;
    const next = work.next();
    loaded.paused =
      next.done === true ? undefined : { value, work, before: { hasBegun, revision, keyCount } };
    return next.value;
  }

  /** Whether a slot is partially applied, in which case reads must wait. */
  get isMidSlot(): boolean {
    return this.#loaded.paused !== undefined;
  }

  /** Whether scanning the interval could be too slow, because a large delete has not been flushed yet. */
  isSlowToWalk(interval: KeyInterval): boolean {
    return this.#loaded.overlay.sealedDeletesIn(interval) > 2 * SLOT_KEYS_MAX;
  }

  /** See `StateStorage.prefetch`. */
  prefetch(keys: () => readonly Uint8Array[]): void {
    if (!this.#isIdle()) this.#loaded.disk.prefetch?.(keys);
  }

  /** Records that every chosen slot below `watermark` is durable in the log. */
  onLearned(watermark: Slot): void {
    if (watermark > this.#learnedDurable) this.#learnedDurable = watermark;
  }

  /** Begins the next flush, if one is due. `done` gets its watermark once it is durable. */
  flush(nowMs: number, done: (watermark: Slot) => void, rank = 0, timer?: CommitTimer): void {
    if (!this.#mayFlush()) return;
    const { disk, flusher, marks, overlay } = this.#loaded;
    const isAwaited = (): boolean => this.#durable < this.#awaited;
    const flushBatch = flusher.next(nowMs, this.#learnedDurable, isAwaited() ? 0 : rank);
    if (flushBatch === undefined) return;
    const { watermark } = flushBatch;
    assert(flushBatch.from === this.#durable, "I14: a flush continues the state on disk");
    assert(watermark <= this.#learnedDurable, "I18: the state on disk never passes the log on disk");
    const stateHash = present(this.hashes.at(watermark), "I18: the hash at the end of a flush is known").hash;
    const onFlushed = (): void => {
      flusher.flushed(watermark);
      this.#durable = watermark;
      marks.drop(watermark);
      this.hashes.drop(watermark);
      done(watermark);
    };
    disk.flush(
      { ...flushBatch, ...marks.at(watermark), stateHash },
      onFlushed,
      () => overlay.isPilingUp || isAwaited(),
      timer,
    );
  }

  /** Schedules a flush, unless the on-disk state has already reached this watermark. */
  hurryTo(watermark: Slot): void {
    if (this.#durable < watermark) this.#loaded.flusher.hurry();
  }

  /** Disables flush throttling up to this watermark, because an operator is waiting. */
  skipPausesTo(watermark: Slot): void {
    this.#awaited = watermark;
  }

  /** Starts removing compacted changes that flushes left behind. A full store has no flushes, but needs the space. */
  trim(): void {
    const { disk, flusher } = this.#loaded;
    if (this.#mayFlush()) flusher.trimWith((done) => disk.trim?.(done) ?? false);
  }

  /** See `StateStorage.dropReplaced`. */
  dropReplaced(revision: number): void {
    this.#loaded.disk.dropReplaced?.(revision);
  }

  /** See `StateStorage.setReserve`. */
  setReserve(bytes: number): void {
    this.#loaded.disk.setReserve?.(bytes);
  }

  get isFlushing(): boolean {
    return this.#loaded.flusher.isFlushing;
  }

  /** Whether a state write has been pending for several seconds. */
  get isStalled(): boolean {
    return this.#loaded.disk.isStalled ?? false;
  }

  get life(): Life {
    return this.#life;
  }

  enter(life: Life): void {
    assert(NEXT_LIVES[this.#life].includes(life), "I19: a state is not shrunk and replaced at once");
    assert(life !== "replacing" || !this.isFlushing, "I19: no flush runs while the state is replaced");
    this.#life = life;
  }

  /** Call once the new state is installed. The log holds every chosen slot from its watermark to `learned`. */
  endReplacement(learned: Slot): void {
    assert(this.#life === "replacing", "I19: a replacement begins before it ends");
    this.machine.expiries.release();
    this.#loaded = this.#load(learned);
    this.#durable = this.#loaded.disk.recovered.watermark;
    this.#life = "live";
  }

  *#applying(
    value: Value,
    batch: Batch | undefined,
    mustPause: MustPause,
  ): Pausable<readonly CommandOutcome[]> {
    const { overlay, backlog, marks, events } = this.#loaded;
    // Do this first, because the checksum loads the whole value into the CPU cache in one pass.
    marks.add(backlog.next, value);
    const { effects, outcomes } = yield* this.#execute(value, batch, mustPause);
    // A fast slot's changes are in the overlay already, so it must not be sealed before the other rows follow.
    yield* this.hashes.adding(effects, effects.fast === undefined ? mustPause : NEVER);
    yield* overlay.adding(effects, mustPause);
    for (const row of effects.rows) {
      if (row.table !== "tombstones" || row.revision === undefined) continue;
      this.deleted.keys++;
      this.deleted.keyBytes += row.key.length;
      this.deleted.revision = Math.max(this.deleted.revision, row.revision);
    }
    events.onApplied(effects);
    backlog.shift();
    return outcomes;
  }

  *#execute(value: Value, batch: Batch | undefined, mustPause: MustPause): Pausable<AppliedSlot> {
    const slot = this.applied;
    const { machine, overlay } = this.#loaded;
    if (value.kind !== "batch") return machine.applyNoop(slot);
    this.prefetch(() => keysOf(batch ?? decodeChosen(value)));
    // Needed even for a decoded batch, whose objects have been evicted from the CPU cache since it was proposed.
    const puts = scanFastPuts(value.bytes);
    return (
      (puts && machine.applyFast(slot, puts, overlay)) ??
      (yield* machine.applying(slot, batch ?? decodeChosen(value), mustPause))
    );
  }

  #mayFlush(): boolean {
    return this.#life === "live" || this.#life === "defragmenting";
  }

  #isIdle(): boolean {
    return this.#life === "replacing" || this.isLost;
  }

  #load(learned: Slot): Loaded {
    const { storage, crypto, log, bounds } = this.#sources;
    const disk = storage.state(this.#group);
    const { recovered } = disk;
    const { watermark, stateHash, meta } = recovered;
    this.hashes.begin(watermark, { hash: stateHash, keys: meta.keyCount });
    const overlay = new Overlay(disk, watermark);
    const machine = new Machine(overlay, recovered, crypto, this.#group);
    return {
      disk,
      machine,
      overlay,
      events: new EventHistory(overlay, machine, bounds),
      backlog: new Backlog(log, watermark, learned),
      flusher: new Flusher(overlay),
      marks: new FlushMarks(crypto, recovered),
    };
  }
}

/** The keys that a batch references, including the start keys of its ranges. */
function keysOf({ commands }: Batch): Uint8Array[] {
  return commands.flatMap(({ operation }) => keysOfOperation(operation).map(({ start }) => start));
}

/** An undecodable chosen batch indicates a bug in its proposer. No node may apply past it. */
function decodeChosen(value: Value): Batch {
  const batch = decodeBatch(value.bytes);
  return typeof batch === "string" ? broken(`I3: a chosen batch decodes (${batch})`) : batch;
}
