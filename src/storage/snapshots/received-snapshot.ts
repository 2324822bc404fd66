import { assert } from "../../base/assert.ts";
import type { Crypto, Timers } from "../../base/seams.ts";
import { openChunk, type SealedChunk } from "../format/snapshot-chunks.ts";
import type { BuiltState, SnapshotManifest, SnapshotReceiver } from "../snapshot.ts";
import { type NewState, StateBuild } from "./state-build.ts";

/** Stores received chunks until the state is built. */
export interface ReceivedChunks {
  /** Indexes of the chunks that are on disk. */
  readonly indexes: Iterable<number>;
  /** Makes one durable commit, one at a time. `done` runs in a turn of its own. */
  write(chunks: readonly SealedChunk[], done: () => void): void;
  read(index: number): Uint8Array | undefined;
  /** Call when the state was installed. The snapshot then counts like one that this node wrote. */
  keep(): void;
  /** Deletes the chunks, because the snapshot is no longer wanted. */
  remove(): void;
}

export interface ReceivedSnapshotParts {
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  readonly chunks: ReceivedChunks;
  /** Begins a new state beside the present one. */
  readonly newState: () => UnusedState;
}

/** A state that no pointer names yet. */
export interface UnusedState extends NewState {
  readonly number: number;
  remove(): void;
}

type Stage =
  | { readonly kind: "receiving" }
  | { readonly kind: "building"; readonly build: StateBuild; readonly state: UnusedState }
  | { readonly kind: "built"; readonly state: UnusedState }
  | { readonly kind: "installed" }
  | { readonly kind: "dropped" };

/** Collects the chunks of a snapshot, and has a state built from them. */
export class ReceivedSnapshot implements SnapshotReceiver {
  readonly manifest: SnapshotManifest;
  readonly #parts: ReceivedSnapshotParts;
  /** Indexes of the chunks that are on disk or being written. */
  readonly #taken: Set<number>;
  #durable: number;
  #waiting: { readonly sealed: SealedChunk; readonly done: () => void }[] = [];
  #isWriting = false;
  #stage: Stage = { kind: "receiving" };

  constructor(manifest: SnapshotManifest, parts: ReceivedSnapshotParts) {
    this.manifest = manifest;
    this.#parts = parts;
    this.#taken = new Set(parts.chunks.indexes);
    this.#durable = this.#taken.size;
  }

  /** Whether the snapshot was installed or given up. */
  get isOver(): boolean {
    return this.#stage.kind === "dropped" || this.#stage.kind === "installed";
  }

  /** The built state, which must have the number that the `install` names. */
  built(state: number): UnusedState {
    const stage = this.#stage;
    assert(
      stage.kind === "built" && stage.state.number === state,
      "I19: only the state that was built is installed",
    );
    return stage.state;
  }

  /** Call when the built state has become the present one. */
  onInstalled(): void {
    this.#stage = { kind: "installed" };
    this.#parts.chunks.keep();
  }

  nextMissing(from: number): number {
    let index = from;
    while (index < this.manifest.chunks && this.#taken.has(index)) index++;
    return index;
  }

  add(index: number, chunk: Uint8Array, done: () => void): boolean {
    assert(this.#stage.kind === "receiving", "chunks arrive only while the snapshot is being received");
    if (index >= this.manifest.chunks || this.#taken.has(index)) return false;
    if (openChunk(this.#parts.crypto, index, chunk) === undefined) return false;
    this.#taken.add(index);
    this.#waiting.push({ sealed: { index, chunk: chunk.slice() }, done });
    this.#write();
    return true;
  }

  build(done: (built: BuiltState) => void): void {
    assert(this.#stage.kind === "receiving", "a snapshot is built once");
    assert(this.#durable === this.manifest.chunks, "I19: every chunk of a snapshot is on disk");
    const { timers, chunks } = this.#parts;
    const state = this.#parts.newState();
    const { manifest } = this;
    const readChunk = (index: number): Uint8Array | undefined => chunks.read(index);
    const onEnd = (isSound: boolean): void => {
      if (isSound) {
        this.#stage = { kind: "built", state };
        return done({ kind: "built", state: state.number });
      }
      this.abandon();
      done({ kind: "damaged" });
    };
    const build = new StateBuild({ timers, manifest, readChunk, state, onEnd });
    this.#stage = { kind: "building", build, state };
  }

  abandon(): void {
    if (this.isOver) return;
    this.stop();
    this.#parts.chunks.remove();
  }

  /** Ends all work on the snapshot in this process. The chunks stay on disk. */
  stop(): void {
    const stage = this.#stage;
    if (this.isOver) return;
    this.#stage = { kind: "dropped" };
    this.#waiting = [];
    if (stage.kind === "building") stage.build.drop();
    if (stage.kind === "building" || stage.kind === "built") stage.state.remove();
  }

  #write(): void {
    if (this.#isWriting || this.#waiting.length === 0) return;
    const written = this.#waiting;
    this.#waiting = [];
    this.#isWriting = true;
    this.#parts.chunks.write(
      written.map(({ sealed }) => sealed),
      () => {
        this.#isWriting = false;
        this.#durable += written.length;
        if (this.isOver) return;
        for (const { done } of written) done();
        this.#write();
      },
    );
  }
}
