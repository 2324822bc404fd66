import { assert } from "../../../core/base/assert.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import {
  FLUSH_ROWS_MAX,
  KEY_BYTES_MAX,
  REWRITTEN_KEY_BYTES,
  UNTOUCHED_DIVISOR,
} from "../../../core/base/limits.ts";
import { NO_CHANGES } from "../../../core/kv/memtable/packed-rows.ts";
import { releaseBlocks } from "../../../core/kv/memtable/spare-blocks.ts";
import { detached, type GroupDeps } from "../deps.ts";
import { type Environment, PAGE_BYTES } from "../disk.ts";
import { formatOf, ROW_TABLES, userKey } from "../format/schema.ts";
import { type CutChunks, cutChunks, type StreamParts } from "../format/snapshot-chunks.ts";
import { failStop } from "../lmdb/failed-commits.ts";
import type { HangGuard } from "../lmdb/hang-guard.ts";
import type { StateMark } from "../snapshot.ts";
import {
  type SnapshotWriter,
  type WalkedState,
  type WalkStart,
  type WalkStep,
  walkStep,
} from "../snapshots/snapshot-writer.ts";
import { type Incremental, mapIncrementally } from "../step-rows.ts";
import type { CommitTimer, MarkedBatch, RecoveredState, StateSpace, StateStorage } from "../storage.ts";
import { DiskPace, PAUSE_MS } from "./disk-pace.ts";
import { FlushCommit, type FlushSpace } from "./flush-commit.ts";
import { QUEUES } from "./flush-pieces.ts";
import { isTrimWaiting, type TrimProgress, trimsMoreThan } from "./history-trim.ts";
import type { LazyThread, StateThread } from "./lazy-thread.ts";
import { packBatch, withOwnBlocks } from "./packed-batch.ts";
import { type OnDamage, PinnedState } from "./pinned-state.ts";
import { ReplacedDrop } from "./replaced-drop.ts";
import { type FlushEnd, StateDamage } from "./state-jobs.ts";
import { StateScrub } from "./state-scrub.ts";

export interface GroupStateParts
  extends Pick<GroupDeps, "crypto" | "timers" | "fatal" | "disk" | "onDetached" | "onPath"> {
  readonly environment: Environment;
  readonly thread: LazyThread;
  /** Whether the process has recently read from disk. */
  readonly hasReadDisk?: (() => boolean) | undefined;
  readonly guard: HangGuard;
  /** Marks the whole state as damaged, so that the next startup rebuilds it, and terminates the process. */
  readonly damaged: OnDamage;
}

/** The fraction of free space that one flush may use for replaced records, and likewise for the values that its trim moves. */
const COPIED_PART_MAX = 1 / 4;
/** Below this multiple of the reserve, a trim must not enlarge the state, because that would stop writes. */
const GROWTH_RESERVES = 1.5;

/**
 * The applied state of one group in LMDB. A flush takes it from one watermark to the next. A small flush is one commit.
 * A large one would block the log for seconds, so a thread writes it in pieces, with pauses between them. Two things
 * keep it atomic: readers stay on a pinned transaction until the last piece is durable, and each earlier piece stores
 * the rows that it replaces, which startup restores after a crash.
 */
export class GroupState extends PinnedState implements StateStorage, WalkedState {
  readonly isLost = false;
  readonly quarantine = undefined;
  readonly recovered: RecoveredState;
  readonly scrub: StateScrub;
  #parts: GroupStateParts;
  readonly #pace: DiskPace;
  /** As of the last completed flush. */
  #size: Readonly<Record<"bytes" | "fileBytes" | "rewrittenBytes" | "changeBytes" | "replacedBytes", number>>;
  #drop: ReplacedDrop | undefined;
  #isFlushing = false;
  #flushedPart = 0;
  /** The last flush's timer. It also measures the trims that follow. */
  #timer: CommitTimer | undefined;
  /** No compacted change was found since the last commit. */
  #isTrimmed = false;
  #trimProgress: TrimProgress = {};
  #reserveBytes = 0;
  /** See `FlushSpace.isLow`. */
  #isLow = false;
  /** The file's free pages when it last grew. They may be unusable, since large values need contiguous pages. */
  #uselessBytes = 0;
  /** Resolves once the last commit is visible to readers. */
  #committed = Promise.resolve();
  /** Set while flushes are blocked. `waiting` starts the flush requested in the meantime. */
  #hold: { readonly onStill: () => void; waiting?: () => void } | undefined;
  /** Scans this state while a snapshot or copy is in progress. */
  writer: SnapshotWriter | undefined;
  /** Resolves when the latest scan step completes. The environment must stay open until then. */
  walked = Promise.resolve();

  constructor(parts: GroupStateParts, mark: StateMark) {
    super(parts, mark, parts.damaged);
    this.#parts = parts;
    this.#pace = new DiskPace(parts.disk.sizes);
    this.#size = this.#measure();
    this.scrub = new StateScrub(this, parts.timers, parts.damaged);
    this.recovered = {
      ...mark,
      meta: mark.machine,
      executed: () => this.executed(),
      leases: () => this.leases(),
      expiries: () => this.expiries(),
      principals: () => this.principals(),
      audit: () => this.numbered("audit"),
      side: () => this.numbered("side"),
    };
  }

  get isFlushing(): boolean {
    return this.#isFlushing;
  }

  get isStalled(): boolean {
    return this.#parts.guard.isStalled;
  }

  get flushedPart(): number {
    return this.#flushedPart;
  }

  override bytes(): number {
    return this.#size.bytes;
  }

  get space(): StateSpace {
    const { rewrittenBytes, changeBytes, replacedBytes } = this.#size;
    return {
      spareBytes: this.#spareBytes(),
      rewrittenBytes,
      changeBytes,
      replacedBytes,
      isTrimWaiting: this.#isTrimWaiting(),
      isDroppingReplaced: this.#isDropDue(),
    };
  }

  dropReplaced(revision: number): void {
    this.#drop = new ReplacedDrop(revision);
  }

  setReserve(bytes: number): void {
    this.#reserveBytes = bytes;
  }

  prefetch(keys: () => readonly Uint8Array[]): void {
    const { environment, hasReadDisk } = this.#parts;
    // If all pages are cached, this would only duplicate each lookup.
    if (hasReadDisk?.() !== true) return;
    const valid = keys().filter(({ length }) => length <= KEY_BYTES_MAX);
    environment.prefetch?.(
      "keys",
      valid.map((key) => userKey(ROOT_GROUP, key)),
    );
  }

  flush(batch: MarkedBatch, done: () => void, isBehind = (): boolean => false, timer?: CommitTimer): void {
    const { watermark } = this.mark;
    assert(batch.from === watermark, `I14: a flush from ${batch.from} cannot follow ${watermark}`);
    assert(batch.watermark > batch.from, "I14: a flush holds at least one slot");
    this.#timer = timer;
    this.#write(this.#withDropped(batch), done, isBehind);
  }

  trim(done: () => void): boolean {
    const { machine: meta, watermark, digest, stateHash, membership } = this.mark;
    this.#isTrimmed ||= !trimsMoreThan(this, meta.compacted, 0);
    if ((this.#isTrimmed && !this.#isDropDue()) || this.#isTrimWaiting()) return false;
    this.#parts.onPath?.("trim-between-slices");
    const nothing = { from: watermark, watermark, rows: [], changes: NO_CHANGES };
    this.#write(this.#withDropped({ ...nothing, meta, digest, stateHash, membership }), done, () => false);
    return true;
  }

  /** Blocks new flushes. Returns false if one is in progress, and calls `onStill` when it completes. */
  holdFlushes(onStill: () => void): boolean {
    this.#hold ??= { onStill };
    return !this.#isFlushing || this.#hold.waiting !== undefined;
  }

  releaseFlushes(): void {
    const waiting = this.#hold?.waiting;
    this.#hold = undefined;
    waiting?.();
  }

  /** Switches to another file, which has the same records. Flushes must be held, since a flush depends on its file's references. */
  moveTo(parts: GroupStateParts): void {
    assert(this.#hold !== undefined, "I19: nothing is flushed while a state changes its file");
    this.#parts = parts;
    this.#uselessBytes = 0;
    this.advance(this.mark, parts.environment);
    this.#size = this.#measure();
  }

  #isDropDue(): boolean {
    const { compacted, revision } = this.mark.machine;
    return this.#drop?.revision === compacted + 1 && revision > compacted;
  }

  /** A trim moves records into the table of replaced ones, so the drop waits until nothing is left to trim. */
  #withDropped(batch: MarkedBatch): MarkedBatch {
    const { compacted } = batch.meta;
    if (this.#drop?.revision !== compacted + 1 || !this.#isDropDue() || trimsMoreThan(this, compacted, 0))
      return batch;
    return { ...batch, dropped: this.#drop.step(this) };
  }

  #write(batch: MarkedBatch, done: () => void, isBehind: () => boolean): void {
    assert(!this.#isFlushing, "one flush at a time");
    this.#isFlushing = true;
    if (this.#hold === undefined) return this.#begin(batch, done, isBehind);
    this.#parts.onPath?.("flush-held");
    this.#hold.waiting = () => this.#begin(batch, done, isBehind);
  }

  #begin(batch: MarkedBatch, done: () => void, isBehind: () => boolean): void {
    // Small commits from different groups can overlap, whereas the thread would serialize their syncs.
    const opening = this.#isLarge(batch) ? this.#parts.thread.open(true) : undefined;
    const begin = (thread?: StateThread): void =>
      this.#runIncrementally(
        thread === undefined ? this.#flushHere(batch, done) : this.#flushIn(thread, batch, done, isBehind),
      );
    if (opening === undefined) begin();
    // Starting a thread is CPU work, so the guard does not count it.
    else void detached(this.#parts, opening.then(begin));
  }

  walk(start: WalkStart, done: (step: WalkStep) => void): void {
    const { machine, counts } = this.mark;
    const { thread, disk, onPath } = this.#parts;
    const opening = thread.open(machine.keyCount + counts.eventRows > disk.sizes.smallRowsMax);
    const walkHere = (): WalkStep => walkStep(this.snapshotRows(start), disk.sizes.stepRows);
    if (opening === undefined) return done(walkHere());
    onPath?.("walk-in-thread");
    // The thread reads the latest commit, so readers must see that too. The writer holds the next one back meanwhile.
    const stepping = Promise.all([opening, this.#committed]).then(
      ([opened]) =>
        opened && this.#guarded(opened.run("walk", { mark: this.mark, start }).catch(() => undefined)),
    );
    // A failed step is retried on the main thread, since a worker failure does no damage.
    this.walked = detached(
      this.#parts,
      stepping.then((step) => done(step ?? walkHere())),
    );
  }

  cut(parts: StreamParts, done: (cut: CutChunks) => void): void {
    const { thread, crypto } = this.#parts;
    if (thread.opened === undefined) done(cutChunks(crypto, parts));
    else void detached(this.#parts, this.#guarded(thread.opened.run("cut", parts, parts.streams)).then(done));
  }

  /** Whether to offload the flush to the state thread, because it has many rows or may need several pieces. */
  #isLarge({ rows, changes, meta }: MarkedBatch): boolean {
    const { piecePagesMin, smallRowsMax } = this.#parts.disk.sizes;
    const scattered = changes.keys.length + rows.filter(({ table }) => !QUEUES.has(table)).length;
    const spare = piecePagesMin - scattered - bytesOf(changes.blocks) / PAGE_BYTES;
    return rows.length > smallRowsMax || spare < 0 || trimsMoreThan(this, meta.compacted, spare);
  }

  *#flushHere(batch: MarkedBatch, done: () => void): Incremental<void> {
    const { environment, crypto, disk, onPath } = this.#parts;
    onPath?.("small-slice");
    const packed = yield* packBatch(batch);
    const commit = new FlushCommit(this, packed, this.#flushSpace(), { crypto, sizes: disk.sizes });
    while (commit.trim()) yield;
    environment.useFormat?.(formatOf(batch.meta));
    const operations = (yield* mapIncrementally(commit.operations(), (taken) => taken)).flat();
    this.#whenRedone(() => {
      const startMs = this.#timer?.nowMs() ?? 0;
      return this.#guarded(environment.commit(operations)).then(() => {
        this.#timer?.onCommit(this.#timer.nowMs() - startMs);
        commit.verify(this.#parts, this.#parts.damaged);
        // Some operations read their value from the pre-commit state, which is about to be released.
        this.writer?.onFlushed((passed) => Array.from(commit.snapshotRows(passed), (row) => ({ ...row })));
        this.#onCommitted(commit, done);
      });
    });
  }

  *#flushIn(
    thread: StateThread,
    batch: MarkedBatch,
    done: () => void,
    isBehind: () => boolean,
  ): Incremental<void> {
    const packed = yield* withOwnBlocks(yield* packBatch(batch));
    this.#whenRedone(async () => {
      // Only the current snapshot writer needs the flush's rows. One that begins during the flush has not read any row yet.
      const { writer, mark: before } = this;
      const job = { before, batch: packed, passed: writer?.passed, space: this.#flushSpace() };
      const parts = [...packed.rows, ...packed.changes.blocks];
      const flushedBytes = bytesOf(parts);
      await this.#guarded(thread.run("flush", job, parts));
      const { redo, blocks, ...commit } = await this.#writePieces(thread, isBehind);
      releaseBlocks(blocks);
      writer?.onFlushedStream(redo, flushedBytes);
      this.#onCommitted(commit, done);
    });
  }

  async #writePieces(thread: StateThread, isBehind: () => boolean): Promise<FlushEnd> {
    for (;;) {
      const job = { pagesMax: this.#pace.pages(isBehind()) };
      const { pages, tookMs, part, end } = await this.#guarded(thread.run("piece", job));
      this.#parts.onPath?.(end === undefined ? "piece" : "last-piece");
      this.#timer?.onCommit(tookMs);
      this.#pace.onPiece(pages, tookMs);
      if (end !== undefined) {
        this.#pace.onFlushEnd();
        return end;
      }
      this.#flushedPart = part;
      // Do not pause during a snapshot: its scan waits for each flush, and might never finish.
      if (!isBehind() && this.writer === undefined)
        await new Promise<void>((resolve) => this.#parts.timers.after(PAUSE_MS, resolve));
    }
  }

  #onCommitted({ mark, paths, trimProgress }: Omit<FlushEnd, "redo" | "blocks">, done: () => void): void {
    this.#trimProgress = trimProgress;
    if (this.#drop?.isDone) this.#drop = undefined;
    for (const path of paths) this.#parts.onPath?.(path);
    if (this.writer?.passed !== undefined) this.#parts.onPath?.("slice-behind-walk");
    const before = this.#size;
    this.advance(mark);
    this.#size = this.#measure();
    if (this.#size.fileBytes > before.fileBytes) this.#uselessBytes = this.#spareBytes();
    else if (paths.has("value-rescued")) this.#uselessBytes = 0;
    this.#flushedPart = 0;
    this.#isTrimmed = false;
    this.#isFlushing = false;
    this.#hold?.onStill();
    done();
  }

  #flushSpace(): FlushSpace {
    const { disk, environment } = this.#parts;
    const [unusedBytes, spareBytes] = [disk.freeBytes(environment.options.path), this.#spareBytes()];
    const usableBytes = unusedBytes + Math.max(0, spareBytes - this.#uselessBytes);
    // Copies that only some members make would leave them less space than the leader, which paces a range delete.
    const staysLow = this.#isLow && (this.mark.machine.clearings ?? []).length > 0;
    this.#isLow = staysLow || usableBytes < this.#reserveBytes;
    // A trim is not urgent, so it uses only space that is definitely free and not otherwise needed.
    const bytes = Math.max(0, usableBytes - this.#reserveBytes / UNTOUCHED_DIVISOR) * COPIED_PART_MAX;
    const mayGrow = usableBytes > GROWTH_RESERVES * this.#reserveBytes || this.#size.changeBytes <= bytes;
    const copyBytes = (unusedBytes + spareBytes) * COPIED_PART_MAX;
    const changesMax =
      this.#size.rewrittenBytes <= copyBytes ? Number.POSITIVE_INFINITY : copyBytes / REWRITTEN_KEY_BYTES;
    return {
      // A replaced record is stored twice until its flush completes. The flush's own rows and the log need space too.
      copyBytes,
      trim: { bytes, freeingBytes: usableBytes * COPIED_PART_MAX ** 2, mayGrow, changesMax },
      trimProgress: this.#trimProgress,
      isLow: this.#isLow,
    };
  }

  #spareBytes(): number {
    return this.#parts.environment.fileBytes() - this.#size.bytes;
  }

  #isTrimWaiting(): boolean {
    return isTrimWaiting(this.#trimProgress, this.mark.machine.compacted, () => this.#flushSpace().trim);
  }

  #measure() {
    const { environment } = this.#parts;
    const scattered = ROW_TABLES.filter((table) => !QUEUES.has(table));
    const leaves = scattered.reduce((bytes, table) => bytes + environment.tableBytes(table).leaves, 0);
    const sizeOf = (table: string): number =>
      Object.values(environment.tableBytes(table)).reduce((sum, bytes) => sum + bytes, 0);
    return {
      bytes: super.bytes(),
      changeBytes: sizeOf("events") + sizeOf("tombstones"),
      replacedBytes: sizeOf("replaced"),
      fileBytes: environment.fileBytes(),
      rewrittenBytes: Math.min(leaves, FLUSH_ROWS_MAX * PAGE_BYTES),
    };
  }

  #whenRedone(commit: () => Promise<void>): void {
    const begin = (): void => {
      this.#committed = detached(this.#parts, commit());
    };
    if (this.writer === undefined) begin();
    else this.writer.whenRedone(begin);
  }

  #runIncrementally(work: Incremental<void>): void {
    if (work.next().done !== true) this.#parts.timers.soon(() => this.#runIncrementally(work));
  }

  /** Terminates the process when the work fails or hangs. */
  async #guarded<Result>(work: Promise<Result>): Promise<Result> {
    const { guard, fatal, damaged } = this.#parts;
    guard.begin();
    try {
      const result = await work;
      guard.end();
      return result;
    } catch (error) {
      return error instanceof StateDamage ? damaged(error.message) : failStop("state", fatal, error);
    }
  }
}

function bytesOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}
