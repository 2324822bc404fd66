import { assert, present } from "../../core/base/assert.ts";
import { equalBytes } from "../../core/base/bytes.ts";
import { CLUSTER_0_2 } from "../../core/base/cluster-version.ts";
import { detached, type GroupDeps } from "./deps.ts";
import type { Receipt } from "./format/receipt.ts";
import { STREAM_START } from "./format/snapshot-chunks.ts";
import { manifestOf } from "./format/snapshot-manifest.ts";
import { failStop } from "./lmdb/failed-commits.ts";
import type {
  SnapshotDraft,
  SnapshotManifest,
  SnapshotOutline,
  SnapshotReceiver,
  SnapshotSpace,
  SnapshotStorage,
  StateMark,
} from "./snapshot.ts";
import { ReceivedSnapshot } from "./snapshots/received-snapshot.ts";
import { type FoundSnapshots, SnapshotDirectory } from "./snapshots/snapshot-directory.ts";
import { SnapshotWriter } from "./snapshots/snapshot-writer.ts";
import type { NewState } from "./snapshots/state-build.ts";
import type { GroupState } from "./state/group-state.ts";
import { NewStateDirectory, type UnfinishedState } from "./state/new-state-directory.ts";

interface Whole {
  readonly directory: SnapshotDirectory;
  readonly manifest: SnapshotManifest;
}

export interface FoundCopies extends FoundSnapshots {
  readonly receiving: UnfinishedState | undefined;
}

/** A group's snapshots: local ones in `snapshot-N`, and one being received from another member into a `state-N`. */
export class LmdbSnapshots implements SnapshotStorage {
  writtenBytes = 0;
  readonly #deps: GroupDeps;
  readonly #state: () => GroupState;
  #whole: Whole | undefined;
  #writing: { readonly directory: SnapshotDirectory; readonly writer: SnapshotWriter } | undefined;
  #received: ReceivedSnapshot<NewStateDirectory> | undefined;
  /** The value passed to the last `receive` call. */
  #givenSpace: SnapshotSpace | undefined;
  /** For the state being received. */
  readonly #receivedSpace: SnapshotSpace = {
    fits: (bytes) => this.#givenSpace?.fits(bytes) !== false,
    onDropped: (limit) => {
      this.#deps.onPath?.("snapshot-without-room");
      this.#received?.abandon();
      this.#givenSpace?.onDropped(limit);
    },
  };
  #lastNumber: number;
  #lastState: number;
  /** Directories that are open or being closed. */
  readonly #directories = new Set<SnapshotDirectory>();
  readonly #removals = new Set<Promise<void>>();

  /** `stateNumber` is N of the `state-N` in use. */
  constructor(deps: GroupDeps, found: FoundCopies, stateNumber: number, state: () => GroupState) {
    this.#state = state;
    this.#deps = deps;
    this.#lastNumber = found.lastNumber;
    const { latest, receiving } = found;
    this.#lastState = Math.max(stateNumber, receiving?.state.number ?? 0);
    const manifest = latest?.manifest();
    if (latest !== undefined && manifest !== undefined) this.#whole = { directory: latest, manifest };
    if (latest !== undefined) this.#directories.add(latest);
    this.#received = receiving && this.#receiver(receiving, receiving.state);
  }

  get latest(): SnapshotManifest | undefined {
    return this.#whole?.manifest;
  }

  get isWriting(): boolean {
    return this.#writing !== undefined;
  }

  get draft(): SnapshotDraft | undefined {
    if (this.#writing === undefined) return undefined;
    const { writer, directory } = this.#writing;
    const [chunks, watermarkMin] = [writer.writtenChunks, writer.mark.watermark];
    const { clusterVersion = CLUSTER_0_2 } = writer.mark.machine;
    return { chunks, watermarkMin, clusterVersion, readChunk: (index) => directory.chunk(index) };
  }

  write(done: (manifest: SnapshotManifest) => void, space?: SnapshotSpace): void {
    assert(this.#writing === undefined, "one snapshot at a time");
    const { crypto, timers, log, disk } = this.#deps;
    const state = this.#state();
    assert(state.writer === undefined, "one copy of a state at a time");
    const directory = this.#create();
    this.writtenBytes = 0;
    directory.space = {
      fits: (bytes) => space?.fits(bytes) !== false,
      onDropped: (limit) => {
        state.writer = undefined;
        this.#deps.onPath?.("snapshot-without-room");
        this.#dropWriting();
        space?.onDropped(limit);
      },
    };
    const writer = new SnapshotWriter({
      crypto,
      timers,
      clusterId: log.identity.clusterId,
      chunkBytes: disk.sizes.chunkBytes,
      state,
      write: (chunks, written) =>
        directory.commit(chunks, (bytes) => {
          this.writtenBytes += bytes;
          written();
        }),
      onEnd: (manifest) =>
        directory.commitWhole(manifest, () => {
          state.writer = undefined;
          this.#writing = undefined;
          this.#become({ directory, manifest });
          done(manifest);
        }),
    });
    state.writer = writer;
    this.#writing = { directory, writer };
  }

  readChunk(index: number): Uint8Array | undefined {
    const chunk = this.#whole?.directory.chunk(index);
    if (chunk === undefined) this.discard();
    return chunk;
  }

  discard(): void {
    this.#become(undefined);
  }

  get isRemoving(): boolean {
    return this.#removals.size > 0;
  }

  manifestOf(encoded: Uint8Array): SnapshotManifest | undefined {
    return manifestOf(this.#deps.crypto, this.#deps.log.identity.clusterId, encoded);
  }

  get receiving(): SnapshotReceiver | undefined {
    return this.#received?.isOver === false ? this.#received : undefined;
  }

  receive(outline: SnapshotOutline, space?: SnapshotSpace): SnapshotReceiver {
    this.#givenSpace = space;
    const known = this.#received;
    if (known !== undefined && !known.isOver) {
      if (equalBytes(known.outline.name, outline.name)) return known;
      known.abandon();
    }
    this.#received = this.#receiver(
      { outline, manifest: undefined, progress: STREAM_START },
      this.newState(),
    );
    return this.#received;
  }

  /** Creates a state alongside the current one, with an unused number. */
  newState(): NewStateDirectory {
    return new NewStateDirectory(++this.#lastState, this.#deps);
  }

  /** The state that an `install` refers to. Throws unless it is built but not yet installed. */
  built(state: number): NewStateDirectory {
    assert(this.#received?.hasBuilt(state) === true, "I19: only the state that was built is installed");
    return present(this.#received, "I19: a state is built before it is installed").state;
  }

  /** The mark of the state that `built` returns. */
  get builtMark(): StateMark {
    return present(this.#received?.manifest, "I19: a built state has a manifest");
  }

  /** Call when the install is durable. The log is then no longer contiguous with this node's snapshot. */
  onInstalled(): void {
    this.#dropWriting();
    this.discard();
    present(this.#received, "I19: a snapshot is received before it is installed").stop();
    this.#received = undefined;
  }

  /** Abandons a snapshot being written, and keeps a state being received. */
  async close(): Promise<void> {
    this.#dropWriting();
    const received = this.#received?.isOver === false ? this.#received : undefined;
    received?.stop();
    await Promise.all([...this.#directories, received?.state].map((directory) => directory?.close()));
    await Promise.all(this.#removals);
  }

  #dropWriting(): void {
    const writing = this.#writing;
    this.#writing = undefined;
    writing?.writer.drop();
    if (writing !== undefined) this.#remove(writing.directory);
  }

  #create(): SnapshotDirectory {
    const directory = SnapshotDirectory.create(++this.#lastNumber, this.#deps);
    this.#directories.add(directory);
    return directory;
  }

  #become(whole: Whole | undefined): void {
    const before = this.#whole;
    this.#whole = whole;
    if (before !== undefined) this.#remove(before.directory);
  }

  /** `close` waits for the removal. */
  #remove(unwanted: SnapshotDirectory | NewState): void {
    if (unwanted instanceof SnapshotDirectory) this.#directories.delete(unwanted);
    const removal = unwanted.remove().then(
      () => {
        this.#removals.delete(removal);
      },
      (error: unknown) => failStop("snapshot", this.#deps.fatal, error),
    );
    this.#removals.add(removal);
    void detached(this.#deps, removal);
  }

  #receiver(receipt: Receipt, state: NewStateDirectory): ReceivedSnapshot<NewStateDirectory> {
    state.files.space = this.#receivedSpace;
    return new ReceivedSnapshot({ ...this.#deps, state, receipt, remove: () => this.#remove(state) });
  }
}
