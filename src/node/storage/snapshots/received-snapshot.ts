import { assert } from "../../../core/base/assert.ts";
import type { Crypto, Timers } from "../../../core/base/seams.ts";
import { openChunk, type SealedChunk } from "../format/snapshot-chunks.ts";
import type { BuiltState, SnapshotManifest, SnapshotReceiver } from "../snapshot.ts";
import type { SnapshotDirectory } from "./snapshot-directory.ts";
import { type NewState, StateBuild, type StoredChunks } from "./state-build.ts";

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
  | {
      readonly kind: "building";
      readonly build: StateBuild;
      readonly state: NewState;
      done: (built: BuiltState) => void;
    }
  | { readonly kind: "built"; readonly state: NewState }
  | { readonly kind: "over" };

/** Collects the chunks of a snapshot, and has a state built from those that are on disk. */
export class ReceivedSnapshot implements SnapshotReceiver, StoredChunks {
  manifest: SnapshotManifest | undefined;
  storedChunks: number;
  readonly directory: SnapshotDirectory;
  readonly #parts: ReceivedSnapshotParts;
  /** Indexes of the chunks that are on disk or being written. */
  readonly #taken: Set<number>;
  #waiting: { readonly sealed: SealedChunk; readonly done: () => void }[] = [];
  #isWriting = false;
  #stage: Stage = { kind: "receiving" };

  constructor(
    manifest: SnapshotManifest | undefined,
    directory: SnapshotDirectory,
    parts: ReceivedSnapshotParts,
  ) {
    this.manifest = manifest;
    this.directory = directory;
    this.#parts = parts;
    this.#taken = new Set(directory.indexes());
    this.storedChunks = this.nextMissing(0);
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

  describe(manifest: SnapshotManifest): void {
    assert(this.manifest === undefined, "a snapshot has one manifest");
    this.manifest = manifest;
    this.#wake();
  }

  readChunk(index: number): Uint8Array | undefined {
    return this.directory.chunk(index);
  }

  nextMissing(from: number): number {
    let index = from;
    while (this.#taken.has(index)) index++;
    return index;
  }

  add(index: number, chunk: Uint8Array, done: () => void): boolean {
    assert(!this.isOver, "chunks arrive only while the snapshot is being received");
    if (index >= (this.manifest?.chunks ?? Number.POSITIVE_INFINITY) || this.#taken.has(index)) return false;
    if (openChunk(this.#parts.crypto, index, chunk) === undefined) return false;
    this.#taken.add(index);
    this.#waiting.push({ sealed: { index, chunk: chunk.slice() }, done });
    this.#write();
    return true;
  }

  build(done: (built: BuiltState) => void): void {
    if (this.#stage.kind === "building") {
      this.#stage.done = done;
      return;
    }
    assert(this.#stage.kind === "receiving", "a snapshot is built once");
    const state = this.#parts.newState();
    const onEnd = (isSound: boolean): void => {
      if (isSound) this.#stage = { kind: "built", state };
      else this.abandon();
      building.done(isSound ? { kind: "built", state: state.number } : { kind: "damaged" });
    };
    const build = new StateBuild({ timers: this.#parts.timers, snapshot: this, state, onEnd });
    const building = { kind: "building" as const, build, state, done };
    this.#stage = building;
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

  #wake(): void {
    if (this.#stage.kind === "building") this.#stage.build.wake();
  }

  #write(): void {
    if (this.#isWriting || this.#waiting.length === 0) return;
    const written = this.#waiting;
    this.#waiting = [];
    this.#isWriting = true;
    const onWritten = (): void => {
      this.#isWriting = false;
      if (this.isOver) return;
      const unwritten = this.#waiting.map(({ sealed }) => sealed.index);
      this.storedChunks = Math.min(this.nextMissing(this.storedChunks), ...unwritten);
      this.#wake();
      for (const { done } of written) done();
      this.#write();
    };
    const chunks = written.map(({ sealed }) => sealed);
    this.directory.commit(chunks, onWritten, this.manifest);
  }
}
