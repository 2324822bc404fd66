import type { Clock } from "../base/seams.ts";
import type { RowOperation } from "./lmdb-environment.ts";
import type { StateFiles } from "./pinned-state.ts";
import { SlicePieces } from "./slice-pieces.ts";
import { undoOperations, undoRemovals } from "./undo-rows.ts";

export interface WrittenPiece {
  readonly pages: number;
  /** How long the disk took, without the time in which LMDB placed the rows. */
  readonly tookMs: number;
  /** The part of the slice that is on disk now. Only the last piece has 1. */
  readonly part: number;
}

/** Writes a slice in several commits, each of which blocks the thread. A start takes back all but a whole slice. */
export class PieceWriter {
  readonly #files: StateFiles;
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #pieces: SlicePieces;
  #undoRows = 0;

  /** Consumes the operations, of which the one in the `meta` table is the mark. */
  constructor(files: StateFiles, clock: Pick<Clock, "nowMs">, operations: Iterable<RowOperation>) {
    this.#files = files;
    this.#clock = clock;
    this.#pieces = new SlicePieces(operations, files.environment);
  }

  write(pagesMax: number): WrittenPiece {
    const { operations, pages, part } = this.#pieces.take(pagesMax);
    const undo =
      part === 1 ? undoRemovals(this.#undoRows) : undoOperations(this.#files, operations, this.#undoRows);
    this.#undoRows += undo.length;
    return { pages, part, tookMs: this.#timedCommit(operations.concat(undo)) };
  }

  #timedCommit(operations: readonly RowOperation[]): number {
    const clock = this.#clock;
    let placedMs = 0;
    function* placed(): Generator<RowOperation> {
      yield* operations;
      placedMs = clock.nowMs();
    }
    this.#files.environment.commitNow(placed());
    return clock.nowMs() - placedMs;
  }
}
