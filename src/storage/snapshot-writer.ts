import { assert } from "../base/assert.ts";
import { compareBytes } from "../base/bytes.ts";
import type { Crypto, Timers } from "../base/seams.ts";
import type { RowOperation } from "./lmdb-environment.ts";
import { ROW_TABLES, type RowTable } from "./schema.ts";
import type { SnapshotManifest, StateMark } from "./snapshot.ts";
import { ChunkCutter, type StoredRow, sealChunk } from "./snapshot-chunks.ts";
import { makeManifest } from "./snapshot-manifest.ts";
import { takeForTurn } from "./turn-rows.ts";

/** When this many chunks wait for the disk, the walk waits too. They are written with one sync. */
const CHUNKS_WAITING_MAX = 4;

/** The state that is walked, as its readers see it. */
export interface WalkedState {
  /**
   * Rows of the table above `after`, ascending; undefined starts at the first. They are consumed within the
   * turn.
   */
  storedRows(table: RowTable, after: Uint8Array | undefined): Iterable<StoredRow>;
  readonly mark: StateMark;
}

/** Takes the finished chunks. One call at a time. */
export interface ChunkSink {
  /** Makes one durable commit. `done` runs in a turn of its own. */
  write(chunks: readonly { readonly index: number; readonly chunk: Uint8Array }[], done: () => void): void;
}

export interface SnapshotWriterDeps {
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  readonly clusterId: Uint8Array;
  readonly state: WalkedState;
  readonly sink: ChunkSink;
  /** Called when all chunks are on disk. */
  readonly onEnd: (manifest: SnapshotManifest) => void;
}

/** The position of the walk. The stream holds the present version of all rows up to here. */
type Position =
  | { readonly kind: "walking"; readonly table: number; readonly after: Uint8Array | undefined }
  | { readonly kind: "ended"; readonly mark: StateMark };

/**
 * Writes a state's rows as a stream of chunks while the state keeps changing. It walks the tables in the
 * order of their keys, some rows a turn. A row that is written behind the walk follows later in the stream
 * ("fuzzy walk and redo"). At every moment the stream, applied in order to an empty state, gives the present
 * state up to the position of the walk. So at the end of the walk it gives the whole state as of that moment,
 * and the manifest takes that state's mark.
 */
export class SnapshotWriter {
  readonly #deps: SnapshotWriterDeps;
  readonly #cutter: ChunkCutter;
  #position: Position = { kind: "walking", table: 0, after: undefined };
  /** The rows of the last flush that are still to be looked at. The walk stands still meanwhile. */
  #redo: Iterator<RowOperation> | undefined;
  #onRedone: (() => void) | undefined;
  #isSinkBusy = false;
  #isTurnDue = false;
  #isDropped = false;

  constructor(deps: SnapshotWriterDeps) {
    this.#deps = deps;
    this.#cutter = new ChunkCutter(deps.crypto);
    this.#continue();
  }

  /** Runs `action` once the rows of the last flush are in the stream, which may be at once. */
  whenRedone(action: () => void): void {
    assert(this.#onRedone === undefined, "one flush at a time");
    if (this.#redo === undefined || this.#isDropped) action();
    else this.#onRedone = action;
  }

  /**
   * Call in the turn in which readers begin to see these rows of a flush. Their order is that of the flush.
   */
  onFlushed(operations: Iterable<RowOperation>): void {
    assert(this.#redo === undefined, "I18: a flush waits until the one before is in the stream");
    const { kind } = this.#position;
    if (kind === "ended" || this.#isDropped) return;
    this.#redo = operations[Symbol.iterator]();
  }

  /** Stops the writer for good. */
  drop(): void {
    this.#isDropped = true;
    this.#redo = undefined;
    this.#releaseFlush();
  }

  #isPassed({ table, key }: RowOperation): boolean {
    const position = this.#position;
    if (position.kind === "ended") return false;
    const index = ROW_TABLES.indexOf(table as RowTable);
    if (index !== position.table) return index >= 0 && index < position.table;
    return position.after !== undefined && compareBytes(key, position.after) <= 0;
  }

  #continue(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    this.#deps.timers.soon(() => {
      this.#isTurnDue = false;
      if (!this.#isDropped) this.#turn();
    });
  }

  #turn(): void {
    this.#addRedo();
    if (this.#redo === undefined) {
      // The walk goes on before the next flush does. Otherwise one flush after the other could keep it in the
      // same place for ever.
      this.#walk();
      this.#releaseFlush();
    }
    this.#write();
    if (this.#position.kind === "walking" && this.#cutter.waiting < CHUNKS_WAITING_MAX) this.#continue();
  }

  #addRedo(): void {
    if (this.#redo === undefined) return;
    const { taken, hasEnded } = takeForTurn(this.#redo);
    for (const row of taken) if (this.#isPassed(row)) this.#cutter.add(row);
    if (hasEnded) this.#redo = undefined;
  }

  #releaseFlush(): void {
    const action = this.#onRedone;
    this.#onRedone = undefined;
    action?.();
  }

  #walk(): void {
    const position = this.#position;
    if (position.kind === "ended") return;
    const table = ROW_TABLES[position.table];
    if (table === undefined) {
      this.#cutter.end();
      this.#position = { kind: "ended", mark: this.#deps.state.mark };
      return;
    }
    const rows = this.#deps.state.storedRows(table, position.after)[Symbol.iterator]();
    const { taken, hasEnded } = takeForTurn(rows);
    rows.return?.();
    for (const row of taken) this.#cutter.add(row);
    this.#position = hasEnded
      ? { kind: "walking", table: position.table + 1, after: undefined }
      : { kind: "walking", table: position.table, after: taken.at(-1)?.key };
  }

  #write(): void {
    if (this.#isSinkBusy || this.#isDropped) return;
    const { first, contents } = this.#cutter.take();
    if (contents.length === 0) {
      if (this.#position.kind === "ended") this.#end(this.#position.mark);
      return;
    }
    const { crypto, sink } = this.#deps;
    const chunks = contents.map((content, at) => {
      const index = first + at;
      return { index, chunk: sealChunk(crypto, index, content) };
    });
    this.#isSinkBusy = true;
    sink.write(chunks, () => {
      this.#isSinkBusy = false;
      if (this.#position.kind === "walking") this.#continue();
      this.#write();
    });
  }

  #end(mark: StateMark): void {
    const { crypto, clusterId, onEnd } = this.#deps;
    const { count: chunks, bytes, chain } = this.#cutter;
    onEnd(makeManifest(crypto, { ...mark, clusterId, chunks, bytes, chain }));
  }
}
