import { present } from "../../base/assert.ts";
import { concatBytes, EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import { LayoutError } from "../../base/layout.ts";
import type { Crypto, Timers } from "../../base/seams.ts";
import { ROW_TABLES, type RowTable } from "../format/schema.ts";
import {
  ChunkChain,
  openChunk,
  STREAM_START,
  type StoredRow,
  type StreamProgress,
  splitRows,
} from "../format/snapshot-chunks.ts";
import { isSoundRow } from "../format/stored-row.ts";
import type { SnapshotManifest } from "../snapshot.ts";

/** Keys come last, so that they can refer to changes from the start. LMDB would keep the pages of rows that shrink later. */
const PASSES: readonly (readonly RowTable[])[] = [ROW_TABLES.filter((table) => table !== "keys"), ["keys"]];

/** The next chunks of a snapshot. */
export interface BuildStep {
  readonly progress: StreamProgress;
  /** Sealed chunks. They may move to another thread, so the caller must not use them again. */
  readonly chunks: readonly Uint8Array[];
  /** The rows of other tables are left out. */
  readonly tables: readonly RowTable[];
  /** No row of the snapshot removes a change above this revision. */
  readonly compacted: number;
}

/** Verifies the chunks and the rows that end in them. Undefined when any is damaged. */
export function joinChunks(
  crypto: Crypto,
  { progress, chunks, tables }: BuildStep,
): { readonly progress: StreamProgress; readonly rows: readonly StoredRow[] } | undefined {
  const chain = new ChunkChain(crypto, progress.chain);
  const contents = chunks.flatMap((chunk, at) => openChunk(crypto, progress.chunks + at, chunk) ?? []);
  if (contents.length < chunks.length) return undefined;
  for (const content of contents) chain.add(content);
  const bytes = contents.reduce((sum, { length }) => sum + length, progress.bytes);
  try {
    const { rows: all, rest } = splitRows(concatBytes([progress.rest, ...contents]));
    const rows = all.filter(({ table }) => tables.includes(table));
    if (!rows.every((row) => isSoundRow(crypto, row))) return undefined;
    return { rows, progress: { chunks: progress.chunks + chunks.length, bytes, chain: chain.hash, rest } };
  } catch (error) {
    if (error instanceof LayoutError) return undefined;
    throw error;
  }
}

/** The state that is being built. No pointer names it yet. */
export interface NewState {
  readonly number: number;
  remove(): Promise<void>;
  /** The number of chunks that the next step should have. */
  stepChunks(): number;
  /** Writes the rows of `joinChunks`, and gives its progress to `done`, in a turn of its own. */
  write(step: BuildStep, done: (progress: StreamProgress | undefined) => void): void;
  /**
   * Writes the mark in the manifest and brings everything to disk. `isSound` is false when the number of rows
   * differs from the mark; the state is useless then.
   */
  finish(manifest: SnapshotManifest, done: (isSound: boolean) => void): void;
}

export interface StateBuildParts {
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

/** Builds a state from a snapshot's chunks, step by step, and compares the result with the manifest. */
export class StateBuild {
  readonly #parts: StateBuildParts;
  /** Those that have not ended. */
  readonly #passes = [...PASSES];
  #isDropped = false;

  constructor(parts: StateBuildParts) {
    this.#parts = parts;
    parts.timers.soon(() => this.#step(STREAM_START));
  }

  /** Stops the build permanently. */
  drop(): void {
    this.#isDropped = true;
  }

  #step(progress: StreamProgress | undefined): void {
    if (this.#isDropped) return;
    const { manifest, state, readChunk, onEnd } = this.#parts;
    if (progress === undefined) return onEnd(false);
    const length = Math.min(state.stepChunks(), manifest.chunks - progress.chunks);
    if (length === 0) return this.#endPass(progress);
    const chunks = Array.from({ length }, (_, at) => readChunk(progress.chunks + at) ?? EMPTY_BYTES);
    const tables = present(this.#passes[0], "a step belongs to a pass");
    state.write({ progress, chunks, tables, compacted: manifest.machine.compacted }, (next) =>
      this.#step(next),
    );
  }

  #endPass({ rest, chain, bytes }: StreamProgress): void {
    const { manifest, state, onEnd } = this.#parts;
    if (rest.length > 0 || !equalBytes(chain, manifest.chain) || bytes !== manifest.bytes)
      return onEnd(false);
    this.#passes.shift();
    if (this.#passes.length > 0) return this.#step(STREAM_START);
    state.finish(manifest, (isSound) => {
      if (!this.#isDropped) onEnd(isSound);
    });
  }
}
