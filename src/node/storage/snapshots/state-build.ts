import { concatBytes, EMPTY_BYTES, equalBytes } from "../../../core/base/bytes.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import type { Crypto, Timers } from "../../../core/base/seams.ts";
import type { ReceiptSubject } from "../format/receipt.ts";
import { RECORD_HEADER_BYTES } from "../format/record.ts";
import { formatOf } from "../format/schema.ts";
import { verifyRows } from "../format/shared-values.ts";
import { ChunkChain, type StoredRow, type StreamProgress, splitRows } from "../format/snapshot-chunks.ts";
import type { SnapshotManifest, SnapshotOutline } from "../snapshot.ts";

/** A step buffers its chunks in memory, where a restart loses them, so it is limited to this fraction of what is built. */
const STEP_PART_MAX = 1 / 4;

/** The next chunks of a snapshot. */
export interface BuildStep {
  readonly progress: StreamProgress;
  /** Sealed chunks. They may be transferred to another thread, so the caller must not reuse them. */
  readonly chunks: readonly Uint8Array[];
  /** The format that the rows may use. */
  readonly format?: number;
  /** If set, the step also stores a receipt. */
  readonly subject?: ReceiptSubject;
}

/**
 * Hashes the chunks, and verifies the rows that end in them. Undefined when any is damaged. The source has verified
 * each chunk's checksum, and passes an empty array for one that failed.
 */
export function joinChunks(
  crypto: Crypto,
  { progress, chunks }: BuildStep,
): { readonly progress: StreamProgress; readonly rows: readonly StoredRow[] } | undefined {
  const chain = new ChunkChain(crypto, progress.chain);
  const contents = chunks.map((chunk) => chunk.subarray(RECORD_HEADER_BYTES));
  if (contents.some(({ length }) => length === 0)) return undefined;
  for (const content of contents) chain.add(content);
  const bytes = contents.reduce((sum, { length }) => sum + length, progress.bytes);
  try {
    const { rows, rest } = splitRows(concatBytes([progress.rest, ...contents]));
    const next = { chunks: progress.chunks + chunks.length, bytes, chain: chain.hash, rest };
    verifyRows(crypto, rows);
    return { rows, progress: next };
  } catch (error) {
    if (error instanceof LayoutError) return undefined;
    throw error;
  }
}

/** The state being built. The log does not point to it yet. */
export interface NewState {
  readonly number: number;
  remove(): Promise<void>;
  /** The maximum number of chunks for the next step. */
  stepChunks(): number;
  /** Writes the rows from `joinChunks`, and reports progress to `done` asynchronously. */
  write(step: BuildStep, done: (progress: StreamProgress | undefined) => void): void;
  /**
   * Writes the manifest's mark and syncs to disk. `isSound` is false if the row counts do not match the mark, in which
   * case the state is unusable.
   */
  finish(manifest: SnapshotManifest, done: (isSound: boolean) => void): void;
}

/** A local or incoming snapshot. */
export interface ChunkSource {
  readonly outline: SnapshotOutline;
  /** Undefined until it is known. */
  readonly manifest: SnapshotManifest | undefined;
  /** The build can go up to this index. */
  readonly readyChunks: number;
  /** Undefined unless the chunk has passed `openChunk`. */
  readChunk(index: number): Uint8Array | undefined;
}

export interface StateBuildParts {
  readonly timers: Pick<Timers, "soon">;
  readonly snapshot: ChunkSource;
  readonly state: NewState;
  /** The part of the snapshot that the state already has. */
  readonly from: StreamProgress;
  /** Reports the number of chunks written to disk. */
  readonly onStep?: (chunks: number) => void;
  /**
   * Called with true when everything is on disk and verified, and with false when it does not match the
   * manifest.
   */
  readonly onEnd: (isSound: boolean) => void;
}

/** Builds a state from snapshot chunks in a single streaming pass, and verifies it against the manifest. */
export class StateBuild {
  readonly #parts: StateBuildParts;
  /** Set while the build waits for a chunk or for the manifest. */
  #waitingAt: StreamProgress | undefined;
  #isDropped = false;

  constructor(parts: StateBuildParts) {
    this.#parts = parts;
    parts.timers.soon(() => this.#step(parts.from));
  }

  /** Call when more of the snapshot has arrived. */
  wake(): void {
    const progress = this.#waitingAt;
    this.#waitingAt = undefined;
    if (progress !== undefined) this.#parts.timers.soon(() => this.#step(progress));
  }

  /** Stops the build permanently. */
  drop(): void {
    this.#isDropped = true;
  }

  #step(progress: StreamProgress | undefined): void {
    if (this.#isDropped) return;
    const { snapshot, state, onEnd } = this.#parts;
    if (progress === undefined) return onEnd(false);
    const { outline, manifest, readyChunks } = snapshot;
    if (manifest !== undefined && progress.chunks >= manifest.chunks) return this.#end(progress, manifest);
    const left = (manifest?.chunks ?? Number.POSITIVE_INFINITY) - progress.chunks;
    const length = Math.min(state.stepChunks(), 1 + Math.floor(STEP_PART_MAX * progress.chunks), left);
    if (readyChunks < progress.chunks + length) {
      this.#waitingAt = progress;
      return;
    }
    const chunks = Array.from({ length }, (_, at) => snapshot.readChunk(progress.chunks + at) ?? EMPTY_BYTES);
    const subject = { ...outline, manifest: manifest?.encoded ?? EMPTY_BYTES };
    state.write({ progress, chunks, format: formatOf(outline), subject }, (next) => {
      if (next !== undefined && !this.#isDropped) this.#parts.onStep?.(next.chunks);
      this.#step(next);
    });
  }

  #end(progress: StreamProgress, manifest: SnapshotManifest): void {
    const { state, onEnd } = this.#parts;
    if (!isWholeStream(progress, manifest)) return onEnd(false);
    state.finish(manifest, (isSound) => {
      if (!this.#isDropped) onEnd(isSound);
    });
  }
}

export function isWholeStream({ rest, chain, bytes }: StreamProgress, manifest: SnapshotManifest): boolean {
  return rest.length === 0 && equalBytes(chain, manifest.chain) && bytes === manifest.bytes;
}
