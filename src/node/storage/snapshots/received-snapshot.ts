import { assert } from "../../../core/base/assert.ts";
import type { Crypto, Timers } from "../../../core/base/seams.ts";
import type { Receipt } from "../format/receipt.ts";
import { openChunk } from "../format/snapshot-chunks.ts";
import {
  type BuiltState,
  outlineOf,
  type SnapshotManifest,
  type SnapshotOutline,
  type SnapshotReceiver,
} from "../snapshot.ts";
import { type ChunkSource, type NewState, StateBuild } from "./state-build.ts";

export interface ReceivedSnapshotParts<State extends NewState> {
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  /** The new state, alongside the current one. */
  readonly state: State;
  /** The part of the snapshot already received. */
  readonly receipt: Receipt;
  /** Deletes the state in the background. */
  readonly remove: () => void;
}

/**
 * Builds a state from the chunks of a snapshot as they arrive. Chunks are not stored: out-of-order chunks are buffered
 * in memory, bounded by the caller's window.
 */
export class ReceivedSnapshot<State extends NewState = NewState> implements SnapshotReceiver, ChunkSource {
  outline: SnapshotOutline;
  manifest: SnapshotManifest | undefined;
  readonly state: State;
  readonly #parts: ReceivedSnapshotParts<State>;
  /** All lower chunks have been written to the state. */
  #builtChunks: number;
  readonly #held = new Map<number, { readonly chunk: Uint8Array; readonly done: () => void }>();
  #build: StateBuild | undefined;
  #outcome: BuiltState | undefined;
  #onEnd: ((built: BuiltState) => void) | undefined;
  /** Whether the snapshot was installed or abandoned. */
  isOver = false;

  constructor(parts: ReceivedSnapshotParts<State>) {
    this.manifest = parts.receipt.manifest;
    this.outline = parts.receipt.outline;
    this.state = parts.state;
    this.#parts = parts;
    this.#builtChunks = parts.receipt.progress.chunks;
  }

  get readyChunks(): number {
    return this.nextMissing(0);
  }

  /** Whether this state was built from it, and is not installed yet. */
  hasBuilt(state: number): boolean {
    return !this.isOver && this.#outcome?.kind === "built" && this.#outcome.state === state;
  }

  describe(manifest: SnapshotManifest): void {
    assert(this.manifest === undefined, "a snapshot has one manifest");
    this.manifest = manifest;
    this.outline = outlineOf(manifest);
    this.#wake();
  }

  readChunk(index: number): Uint8Array | undefined {
    return this.#held.get(index)?.chunk;
  }

  nextMissing(from: number): number {
    let index = Math.max(from, this.#builtChunks);
    while (this.#held.has(index)) index++;
    return index;
  }

  add(index: number, chunk: Uint8Array, done: () => void): boolean {
    assert(!this.isOver, "chunks arrive only while the snapshot is being received");
    if (index >= (this.manifest?.chunks ?? Number.POSITIVE_INFINITY) || this.nextMissing(index) !== index)
      return false;
    if (openChunk(this.#parts.crypto, index, chunk) === undefined) return false;
    this.#held.set(index, { chunk: new Uint8Array(chunk), done });
    this.#wake();
    return true;
  }

  build(done: (built: BuiltState) => void): void {
    this.#onEnd = done;
    // The caller starts a new window, so chunks left beyond a gap by the previous one would accumulate.
    const gap = this.readyChunks;
    for (const index of this.#held.keys()) if (index > gap) this.#held.delete(index);
    const outcome = this.#outcome;
    if (outcome === undefined) this.#wake();
    else this.#parts.timers.soon(() => (this.isOver && outcome.kind === "built" ? undefined : done(outcome)));
  }

  abandon(): void {
    if (this.isOver) return;
    this.stop();
    this.#parts.remove();
  }

  /** Ends all work on the snapshot in this process. The state stays on disk. */
  stop(): void {
    this.isOver = true;
    this.#held.clear();
    this.#build?.drop();
  }

  #wake(): void {
    const { timers, state, receipt } = this.#parts;
    if (this.#build !== undefined || this.isOver) return this.#build?.wake();
    this.#build = new StateBuild({
      timers,
      snapshot: this,
      state,
      from: receipt.progress,
      onStep: (chunks) => this.#onStep(chunks),
      onEnd: (isSound) => {
        this.#outcome = isSound ? { kind: "built", state: state.number } : { kind: "damaged" };
        if (!isSound) this.abandon();
        this.#onEnd?.(this.#outcome);
      },
    });
  }

  #onStep(chunks: number): void {
    while (this.#builtChunks < chunks && !this.isOver) {
      const held = this.#held.get(this.#builtChunks);
      this.#held.delete(this.#builtChunks++);
      held?.done();
    }
  }
}
