import { newCopy } from "../../../core/base/new-bytes.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { PAGE_BYTES } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";
import { FlushPieces, type Piece } from "./flush-pieces.ts";
import type { StateFiles } from "./pinned-state.ts";
import { undoOperations, undoRemovals } from "./undo-rows.ts";

/** Copies of large rows are limited to this multiple of their piece's page count. */
const LARGE_UNDO_FACTOR = 2;

export interface WrittenPiece extends Omit<Piece, "operations"> {
  /** The disk I/O time, excluding the time that LMDB spent inserting rows. */
  readonly tookMs: number;
}

/**
 * Writes a flush in several commits, each of which blocks the thread. After a crash, the next startup rolls an
 * unfinished flush back.
 */
export class PieceWriter {
  readonly #files: StateFiles;
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #pieces: FlushPieces;
  /** The latest operation on each row that is deferred to the last piece. */
  readonly #deferred = new Map<string, RowOperation>();
  #undoRows = 0;

  /** Consumes the operations. The one on the `meta` table is the mark. */
  constructor(files: StateFiles, clock: Pick<Clock, "nowMs">, operations: Iterable<RowOperation>) {
    this.#files = files;
    this.#clock = clock;
    this.#pieces = new FlushPieces(operations, files.environment);
  }

  get hasDeferred(): boolean {
    return this.#deferred.size > 0;
  }

  write(pagesMax: number): WrittenPiece {
    const { operations, ...piece } = this.#pieces.take(pagesMax);
    const commit = piece.isLast
      ? [...this.#deferred.values(), ...operations, ...undoRemovals(this.#undoRows)]
      : this.#withUndo(operations, piece.pages);
    // An operation may fetch its value from a pinned state, which lmdb ignores within a commit.
    const fetched = commit.map((operation) =>
      operation.table === "replaced" ? { ...operation } : operation,
    );
    return { ...piece, tookMs: this.#timedCommit(fetched) };
  }

  /**
   * Returns the operations whose undo rows are small enough, together with those rows. The others wait for the last
   * piece. Otherwise deleting large values would first need as much disk space and memory as it frees.
   */
  #withUndo(operations: readonly RowOperation[], pages: number): RowOperation[] {
    const { environment, crypto } = this.#files;
    const [written, replaced]: [RowOperation[], RowOperation[]] = [[], []];
    let allowedBytes = LARGE_UNDO_FACTOR * pages * PAGE_BYTES;
    for (const operation of operations) {
      const { table, key, isLast } = operation;
      const old = isLast === true ? undefined : environment.peek(table, key);
      if (old !== undefined && old.length > PAGE_BYTES / 2) {
        const row = `${table} ${keyText(key)}`;
        if (old.length > allowedBytes || this.#deferred.has(row)) {
          this.#deferred.set(row, operation);
          continue;
        }
        allowedBytes -= old.length;
      }
      written.push(operation);
      replaced.push({ table, key, value: old && newCopy(old) });
    }
    const undo = undoOperations(crypto, replaced, this.#undoRows);
    this.#undoRows += undo.length;
    return written.concat(undo);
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
