import { equalBytes } from "../base/bytes.ts";
import { LayoutError } from "../base/layout.ts";
import type { Crypto, Timers } from "../base/seams.ts";
import type { SnapshotManifest } from "./snapshot.ts";
import { ChunkChain, openChunk, RowJoiner, type StoredRow } from "./snapshot-chunks.ts";
import { isSoundRow } from "./stored-row.ts";

/** Rows of one commit, which are verified and written within one turn. */
const ROWS_PER_COMMIT_MAX = 1000;

/** The state that is being built. */
export interface NewState {
  /**
   * Writes and removes rows, in order, in one commit. `done` runs in a turn of its own. No later row removes a change
   * above `compacted`.
   */
  write(rows: readonly StoredRow[], done: () => void, compacted: number): void;
  /**
   * Writes the mark in the manifest and brings everything to disk. `isSound` is false when the number of rows
   * differs from the mark; the state is useless then.
   */
  finish(manifest: SnapshotManifest, done: (isSound: boolean) => void): void;
}

export interface StateBuildDeps {
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  readonly manifest: SnapshotManifest;
  /** Undefined when the chunk is damaged. */
  readonly readChunk: (index: number) => Uint8Array | undefined;
  readonly state: NewState;
  /**
   * Called with true when everything is on disk and verified, and with false when it does not match the
   * manifest.
   */
  readonly onEnd: (isSound: boolean) => void;
}

/**
 * Builds a state from a snapshot's chunks. A turn reads one chunk or writes a thousand rows. Each row is
 * verified.
 */
export class StateBuild {
  readonly #deps: StateBuildDeps;
  readonly #chain: ChunkChain;
  readonly #joiner = new RowJoiner();
  #nextChunk = 0;
  #bytes = 0;
  #rows: StoredRow[] = [];
  #isDropped = false;

  constructor(deps: StateBuildDeps) {
    this.#deps = deps;
    this.#chain = new ChunkChain(deps.crypto);
    deps.timers.soon(() => this.#turn());
  }

  /** Stops the build for good. */
  drop(): void {
    this.#isDropped = true;
  }

  #turn(): void {
    if (this.#isDropped) return;
    const { manifest, timers } = this.#deps;
    if (this.#rows.length > 0) {
      this.#write();
    } else if (this.#nextChunk < manifest.chunks) {
      if (this.#readChunk()) timers.soon(() => this.#turn());
      else this.#deps.onEnd(false);
    } else {
      this.#finish();
    }
  }

  #readChunk(): boolean {
    const { crypto, readChunk } = this.#deps;
    const chunk = readChunk(this.#nextChunk);
    const content = chunk && openChunk(crypto, this.#nextChunk, chunk);
    if (content === undefined) return false;
    this.#chain.add(content);
    this.#bytes += content.length;
    this.#nextChunk++;
    return this.#attempt(() => {
      this.#rows = this.#joiner.add(content);
    });
  }

  #write(): void {
    const { crypto, state, manifest, onEnd } = this.#deps;
    const rows = this.#rows.splice(0, ROWS_PER_COMMIT_MAX);
    const isSound = rows.every((row) => isSoundRow(crypto, row));
    if (isSound) state.write(rows, () => this.#turn(), manifest.machine.compacted);
    else onEnd(false);
  }

  #finish(): void {
    const { manifest, state, onEnd } = this.#deps;
    const isWhole = this.#attempt(() => this.#joiner.end());
    const isRight = equalBytes(this.#chain.hash, manifest.chain) && this.#bytes === manifest.bytes;
    if (!isWhole || !isRight) return onEnd(false);
    state.finish(manifest, (isSound) => {
      if (!this.#isDropped) onEnd(isSound);
    });
  }

  #attempt(join: () => void): boolean {
    try {
      join();
      return true;
    } catch (error) {
      if (error instanceof LayoutError) return false;
      throw error;
    }
  }
}
