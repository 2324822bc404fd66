import { assert } from "../../../core/base/assert.ts";
import { compareBytes, copyBytes } from "../../../core/base/bytes.ts";
import { EVENT_ROW_BYTES_MAX } from "../../../core/base/limits.ts";
import type { Crypto, Timers } from "../../../core/base/seams.ts";
import { ADDED_TABLES, ROW_TABLES, type RowTable } from "../format/schema.ts";
import { mayShareValues } from "../format/shared-values.ts";
import {
  type CutChunks,
  type SealedChunk,
  STREAM_START,
  type StoredRow,
  type StreamParts,
  type StreamRow,
  streamOf,
} from "../format/snapshot-chunks.ts";
import { makeManifest } from "../format/snapshot-manifest.ts";
import type { SnapshotManifest, StateMark } from "../snapshot.ts";
import { takeStep } from "../step-rows.ts";
import { bitOfRow, type HoldingRows, newHoldingRows, noteNotHolding } from "./holding-rows.ts";

/**
 * Keys follow the changes, so that a receiver can turn them into references as they arrive. The added tables stay last,
 * because the walk may end before them.
 */
const WALKED_TABLES: readonly RowTable[] = [
  ...ROW_TABLES.filter((table) => table !== "keys" && !ADDED_TABLES.has(table)),
  "keys",
  ...ROW_TABLES.filter((table) => ADDED_TABLES.has(table)),
];

/** The scan pauses when this many chunks are queued. They are written with a single sync. */
const CHUNKS_WAITING_MAX = 4;

/**
 * After a large flush the scan reads this multiple of the flushed bytes, so it finishes even under constant flushing.
 */
const WALKED_PER_FLUSHED = 2;

/** A table's rows after a key, or all rows if no key is given. */
export interface WalkStart {
  readonly table: RowTable;
  readonly after: Uint8Array | undefined;
  /** See `shared-values.ts`. Constant for the whole scan. */
  readonly sharesValues: boolean;
  /** Applies only to keys. */
  readonly holding?: HoldingRows | undefined;
}

export interface WalkedRow extends StoredRow {
  /** A change row holds this key. */
  readonly isOmitted?: true;
}

/** Consecutive rows of one table. */
export interface WalkStep {
  readonly stream: Uint8Array<ArrayBuffer>;
  /** The key of the last row; undefined at the end of the table. */
  readonly last: Uint8Array | undefined;
  /** The number of keys already in the stream. */
  readonly omitted: number;
  /** The bits of the change rows that hold no key (`holding-rows.ts`). */
  readonly notHolding: readonly number[];
}

/** Takes up to `rowsMax` rows, and closes the generator. */
export function walkStep(rows: Generator<WalkedRow>, rowsMax: number): WalkStep {
  const { taken, hasEnded } = takeStep(rows, rowsMax);
  rows.return(undefined);
  const last = hasEnded ? undefined : taken.at(-1)?.key;
  const kept = taken.filter(({ isOmitted }) => !isOmitted);
  const notHolding = kept
    .filter((row) => row.table === "events" && !row.holdsKey)
    .map(({ key }) => bitOfRow(key));
  return {
    stream: streamOf(kept),
    last: last && copyBytes(last),
    omitted: taken.length - kept.length,
    notHolding,
  };
}

/** The state being scanned. */
export interface WalkedState {
  /** `done` receives the rows visible at the time of the call, which may be synchronous. */
  walk(start: WalkStart, done: (step: WalkStep) => void): void;
  /** Runs `cutChunks`, in a thread if there is one. `done` may run immediately. */
  cut(parts: StreamParts, done: (cut: CutChunks) => void): void;
  readonly mark: StateMark;
}

export interface SnapshotWriterParts {
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  readonly clusterId: Uint8Array;
  readonly chunkBytes: number;
  readonly state: WalkedState;
  /**
   * Provided if the copy will replace the state, so no flush may follow its last row. Blocks new flushes. Returns false
   * if one is in progress, and calls `onStill` when it completes.
   */
  readonly holdFlushes?: (onStill: () => void) => boolean;
  /** Makes one durable commit at a time. `done` runs in a later callback. */
  readonly write: (chunks: readonly SealedChunk[], done: () => void) => void;
  /** Called when all chunks are on disk. */
  readonly onEnd: (manifest: SnapshotManifest) => void;
}

/** The scan position. The stream holds the current version of all rows up to here. */
type Position = Walking | { readonly kind: "ended"; readonly mark: StateMark };

export interface Walking extends Omit<WalkStart, "table" | "holding"> {
  readonly kind: "walking";
  readonly table: number;
}

/**
 * Writes a state's rows as a stream of chunks while the state keeps changing. It scans the tables in key order, a few
 * rows per step. A row modified after it was scanned is appended to the stream ("fuzzy walk and redo"). Replaying the
 * stream onto an empty state always yields the current state up to the scan position. When the scan ends, it therefore
 * yields the full state at that time, and the manifest records that state's mark.
 */
export class SnapshotWriter {
  /** The chunks that are on disk. */
  writtenChunks = 0;
  readonly #parts: SnapshotWriterParts;
  readonly #holding: HoldingRows;
  #progress = STREAM_START;
  /** Stream segments not yet split into chunks. */
  readonly #streams: Uint8Array[] = [];
  /** The number of stream bytes not yet in a chunk. */
  #uncutBytes = 0;
  #position: Position;
  /** Yields the last flush's rows that were already scanned. The scan pauses until they are consumed. */
  #redo: (() => { readonly stream: Uint8Array; readonly hasEnded: boolean }) | undefined;
  #onRedone: (() => void) | undefined;
  /** The number of bytes to scan before the next flush may start. */
  #owedBytes = 0;
  #isStepping = false;
  #isWriting = false;
  #isStepDue = false;
  #isDropped = false;

  constructor(parts: SnapshotWriterParts) {
    this.#parts = parts;
    this.#holding = newHoldingRows(parts.state.mark.machine.revision);
    const sharesValues = mayShareValues(parts.state.mark);
    this.#position = { kind: "walking", table: 0, after: undefined, sharesValues };
    this.#continue();
  }

  /** The manifest will have this mark, or a later one. */
  get mark(): StateMark {
    return (this.#position.kind === "ended" ? this.#position : this.#parts.state).mark;
  }

  /** The scan position; undefined once the scan needs no more rows. */
  get passed(): Walking | undefined {
    return this.#position.kind === "ended" || this.#isDropped ? undefined : this.#position;
  }

  /** Runs `action`, possibly synchronously, once the last flush is in the stream and the scan has read its quota. */
  whenRedone(action: () => void): void {
    assert(this.#onRedone === undefined, "one flush at a time");
    if ((this.#mayFlush() && !this.#isStepping) || this.#isDropped) action();
    else this.#onRedone = action;
  }

  /** Call when a flush becomes visible to readers. `rowsOf` returns its rows in order. */
  onFlushed(rowsOf: (passed: Walking) => readonly StreamRow[]): void {
    assert(this.#redo === undefined, "I18: a flush waits until the one before is in the stream");
    // A step in progress sees this flush itself.
    const { passed } = this;
    if (passed === undefined) return;
    const rows = rowsOf(passed).values();
    this.#redo = () => {
      const { taken, hasEnded } = takeStep(rows);
      return { stream: redoStream(taken, passed), hasEnded };
    };
  }

  /** Like `onFlushed`, with the `redoStream` of all rows. The scan must not have advanced since it was created. */
  onFlushedStream(stream: Uint8Array, flushedBytes: number): void {
    assert(this.#redo === undefined, "I18: a flush waits until the one before is in the stream");
    if (this.passed === undefined) return;
    this.#redo = () => ({ stream, hasEnded: true });
    this.#owedBytes = WALKED_PER_FLUSHED * flushedBytes;
  }

  /** Stops the writer permanently. */
  drop(): void {
    this.#isDropped = true;
    this.#redo = undefined;
    this.#releaseFlush();
  }

  #continue(): void {
    if (this.#isStepDue) return;
    this.#isStepDue = true;
    this.#parts.timers.soon(() => {
      this.#isStepDue = false;
      if (!this.#isDropped && !this.#isStepping) this.#step();
    });
  }

  #step(): void {
    this.#addRedo();
    // Advance the scan before the next flush starts. Otherwise back-to-back flushes could starve it.
    if (this.#redo === undefined) this.#walk();
    else this.#endStep();
  }

  #endStep(): void {
    if (this.#mayFlush()) this.#releaseFlush();
    this.#write();
    if (this.#position.kind === "walking" && this.#uncutBytes < CHUNKS_WAITING_MAX * this.#parts.chunkBytes)
      this.#continue();
  }

  #addRedo(): void {
    if (this.#redo === undefined) return;
    const { stream, hasEnded } = this.#redo();
    this.#add(stream);
    if (hasEnded) this.#redo = undefined;
  }

  #add(stream: Uint8Array): void {
    this.#streams.push(stream);
    this.#uncutBytes += stream.length;
  }

  #mayFlush(): boolean {
    return this.#redo === undefined && (this.#owedBytes <= 0 || this.#position.kind === "ended");
  }

  #releaseFlush(): void {
    const action = this.#onRedone;
    this.#onRedone = undefined;
    action?.();
  }

  #walk(): void {
    const position = this.#position;
    if (position.kind === "ended") return this.#endStep();
    const table = WALKED_TABLES[position.table];
    const { state, holdFlushes } = this.#parts;
    // A state from before 0.3.0 has the snapshot of its release, without the newer tables.
    const isForOld = holdFlushes === undefined && state.mark.machine.clusterVersion === undefined;
    if (table === undefined || (ADDED_TABLES.has(table) && isForOld)) return this.#endWalk();
    this.#isStepping = true;
    const holding = table === "keys" ? this.#holding : undefined;
    state.walk({ ...position, table, holding }, ({ stream, last, omitted, notHolding }) => {
      this.#isStepping = false;
      if (this.#isDropped) return;
      this.#add(stream);
      noteNotHolding(this.#holding, notHolding);
      // A flush needs at least this many bytes to add such a key.
      this.#owedBytes -= stream.length + omitted * EVENT_ROW_BYTES_MAX;
      this.#position = { ...position, table: position.table + (last === undefined ? 1 : 0), after: last };
      this.#endStep();
    });
  }

  #endWalk(): void {
    const { state, holdFlushes } = this.#parts;
    if (holdFlushes?.(() => this.#continue()) === false) {
      this.#owedBytes = 0;
      this.#releaseFlush();
      return this.#write();
    }
    this.#position = { kind: "ended", mark: state.mark };
    this.#endStep();
  }

  #write(): void {
    if (this.#isWriting || this.#isDropped) return;
    const position = this.#position;
    const isEnd = position.kind === "ended";
    if (isEnd && this.#uncutBytes === 0) return this.#end(position.mark);
    if (!isEnd && this.#uncutBytes < this.#parts.chunkBytes) return;
    this.#isWriting = true;
    this.#uncutBytes = isEnd ? 0 : this.#uncutBytes % this.#parts.chunkBytes;
    const { state, write, chunkBytes } = this.#parts;
    state.cut(
      { progress: this.#progress, streams: this.#streams.splice(0), isEnd, chunkBytes },
      ({ progress, sealed }) => {
        this.#progress = progress;
        if (!this.#isDropped) write(sealed, () => this.#onWritten());
      },
    );
  }

  #onWritten(): void {
    this.writtenChunks = this.#progress.chunks;
    this.#isWriting = false;
    if (this.#position.kind === "walking") this.#continue();
    this.#write();
  }

  #end(mark: StateMark): void {
    const { crypto, clusterId, onEnd } = this.#parts;
    const { chunks, bytes, chain } = this.#progress;
    onEnd(makeManifest(crypto, { ...mark, clusterId, chunks, bytes, chain }));
  }
}

/** Encodes the flushed rows that the scan has already passed as a stream segment. */
export function redoStream(rows: readonly StreamRow[], passed: Walking): Uint8Array {
  return streamOf(rows.filter((row) => isPassed(row, passed)));
}

function isPassed({ table, key, value }: StreamRow, position: Walking): boolean {
  // A change row may have added the key ahead of the scan, which will overwrite it but never delete it.
  if (position.sharesValues && table === "keys" && value === undefined) return true;
  const index = WALKED_TABLES.indexOf(table as RowTable);
  if (index !== position.table) return index >= 0 && index < position.table;
  return position.after !== undefined && compareBytes(key, position.after) <= 0;
}
