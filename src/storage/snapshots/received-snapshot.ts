import { assert } from "../../base/assert.ts";
import type { Crypto, Timers } from "../../base/seams.ts";
import { openChunk, type SealedChunk } from "../format/snapshot-chunks.ts";
import type { BuiltState, SnapshotManifest, SnapshotReceiver } from "../snapshot.ts";
import type { SnapshotDirectory } from "./snapshot-directory.ts";
import { type NewState, StateBuild } from "./state-build.ts";

export interface ReceivedSnapshotParts {
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  /** Begins a new state beside the present one. */
  readonly newState: () => NewState;
  /** Deletes in the background what is no longer wanted. */
  readonly remove: (unwanted: SnapshotDirectory | NewState) => void;
}

type Stage =
  | { readonly kind: "receiving" }
  | { readonly kind: "building"; readonly build: StateBuild; readonly state: NewState }
  | { readonly kind: "built"; readonly state: NewState }
  | { readonly kind: "over" };

/** Collects the chunks of a snapshot, and has a state built from them. */
export class ReceivedSnapshot implements SnapshotReceiver {
  readonly manifest: SnapshotManifest;
  readonly directory: SnapshotDirectory;
  readonly #parts: ReceivedSnapshotParts;
  /** Indexes of the chunks that are on disk or being written. */
  readonly #taken: Set<number>;
  #durable: number;
  #waiting: { readonly sealed: SealedChunk; readonly done: () => void }[] = [];
  #isWriting = false;
  #stage: Stage = { kind: "receiving" };

  constructor(manifest: SnapshotManifest, directory: SnapshotDirectory, parts: ReceivedSnapshotParts) {
    this.manifest = manifest;
    this.directory = directory;
    this.#parts = parts;
    this.#taken = new Set(directory.indexes());
    this.#durable = this.#taken.size;
  }

  /** Whether the snapshot was installed or given up. */
  get isOver(): boolean {
    return this.#stage.kind === "over";
  }

  /** Whether this state was built from it, and is not installed yet. */
  hasBuilt(state: number): boolean {
    return this.#stage.kind === "built" && this.#stage.state.number === state;
  }

  /** Call when the built state has become the present one. */
  onInstalled(): void {
    this.#stage = { kind: "over" };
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
    const { timers } = this.#parts;
    const state = this.#parts.newState();
    const { manifest } = this;
    const readChunk = (index: number): Uint8Array | undefined => this.directory.chunk(index);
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
    this.#parts.remove(this.directory);
  }

  /** Ends all work on the snapshot in this process. The chunks stay on disk. */
  stop(): void {
    const stage = this.#stage;
    if (this.isOver) return;
    this.#stage = { kind: "over" };
    this.#waiting = [];
    if (stage.kind === "building") stage.build.drop();
    if (stage.kind === "building" || stage.kind === "built") this.#parts.remove(stage.state);
  }

  #write(): void {
    if (this.#isWriting || this.#waiting.length === 0) return;
    const written = this.#waiting;
    this.#waiting = [];
    this.#isWriting = true;
    const onWritten = (): void => {
      this.#isWriting = false;
      this.#durable += written.length;
      if (this.isOver) return;
      for (const { done } of written) done();
      this.#write();
    };
    const chunks = written.map(({ sealed }) => sealed);
    this.directory.commit(chunks, onWritten, this.manifest);
  }
}
