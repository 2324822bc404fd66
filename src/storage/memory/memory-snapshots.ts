import { assert, present } from "../../base/assert.ts";
import { equalBytes } from "../../base/bytes.ts";
import type { GroupId } from "../../base/ids.ts";
import type { Crypto, Timers } from "../../base/seams.ts";
import { ROW_TABLES } from "../format/schema.ts";
import { openChunk } from "../format/snapshot-chunks.ts";
import { manifestOf } from "../format/snapshot-manifest.ts";
import { SIZES } from "../sizes.ts";
import type { SnapshotManifest, SnapshotReceiver, SnapshotStorage } from "../snapshot.ts";
import { type ReceivedChunks, ReceivedSnapshot, type UnusedState } from "../snapshots/received-snapshot.ts";
import { SnapshotWriter, type WalkedState } from "../snapshots/snapshot-writer.ts";
import type { MemoryDisk, MemorySnapshot } from "./memory-disk.ts";
import { MemoryStateBuild } from "./memory-state-build.ts";

export interface MemorySnapshotsParts {
  readonly disk: MemoryDisk;
  readonly group: GroupId;
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  readonly state: () => WalkedState;
  /**
   * Makes one durable commit. Commits of the same `name` must follow one another. `done` runs in a turn of
   * its own.
   */
  readonly commit: (name: string, apply: (disk: MemoryDisk) => void, done: () => void) => void;
}

/** The snapshots of one group on a disk in memory. */
export class MemorySnapshots implements SnapshotStorage {
  readonly #parts: MemorySnapshotsParts;
  #writer: SnapshotWriter | undefined;
  #received: ReceivedSnapshot | undefined;
  /** State numbers rise. The state that was there at start has number 1. */
  #lastState = 1;
  /**
   * Makes a new name for each series of commits, because commits of an abandoned snapshot may still be under
   * way.
   */
  #named = 0;

  constructor(parts: MemorySnapshotsParts) {
    this.#parts = parts;
    const received = parts.disk.received.get(parts.group);
    if (received !== undefined) this.#received = this.#receiver(received.manifest, received.chunks.keys());
  }

  /** The writer of the snapshot that is being written. */
  get writer(): SnapshotWriter | undefined {
    return this.#writer;
  }

  get latest(): SnapshotManifest | undefined {
    return this.#parts.disk.snapshots.get(this.#parts.group)?.manifest;
  }

  get isWriting(): boolean {
    return this.#writer !== undefined;
  }

  write(done: (manifest: SnapshotManifest) => void): void {
    assert(this.#writer === undefined, "one snapshot at a time");
    const { crypto, timers, disk, group, commit } = this.#parts;
    const name = this.#newName("snapshot");
    const chunks = new Map<number, Uint8Array>();
    const onEnd = (manifest: SnapshotManifest): void =>
      commit(
        name,
        (image) => image.snapshots.set(group, { manifest, chunks }),
        () => {
          this.#writer = undefined;
          done(manifest);
        },
      );
    this.#writer = new SnapshotWriter({
      crypto,
      timers,
      clusterId: disk.identity.clusterId,
      chunkBytes: SIZES.chunkBytes,
      state: this.#parts.state(),
      sink: {
        write: (sealed, written) => {
          for (const { index, chunk } of sealed) chunks.set(index, chunk);
          // Chunks without a manifest are never read, so they need not be on the disk yet.
          commit(name, () => undefined, written);
        },
      },
      onEnd,
    });
  }

  readChunk(index: number): Uint8Array | undefined {
    const { disk, group, crypto } = this.#parts;
    const chunk = disk.snapshots.get(group)?.chunks.get(index);
    if (chunk !== undefined && openChunk(crypto, index, chunk) !== undefined) return chunk.slice();
    disk.snapshots.delete(group);
    return undefined;
  }

  manifestOf(encoded: Uint8Array): SnapshotManifest | undefined {
    return manifestOf(this.#parts.crypto, this.#parts.disk.identity.clusterId, encoded);
  }

  get receiving(): SnapshotReceiver | undefined {
    return this.#received?.isOver === false ? this.#received : undefined;
  }

  receive(manifest: SnapshotManifest): SnapshotReceiver {
    const known = this.#received;
    if (known !== undefined && !known.isOver) {
      if (equalBytes(known.manifest.hash, manifest.hash)) return known;
      known.abandon();
    }
    this.#received = this.#receiver(manifest, []);
    return this.#received;
  }

  /** Throws unless that state was built and not installed yet. */
  checkInstall(state: number): void {
    present(this.#received, "I19: a snapshot is received before it is installed").built(state);
  }

  /** Call when the install is durable. */
  onInstalled(): void {
    this.#writer?.drop();
    this.#writer = undefined;
    this.#received?.onInstalled();
    this.#received = undefined;
  }

  /** Gives up a snapshot that is being written, and keeps one that is being received. */
  close(): void {
    this.#writer?.drop();
    this.#received?.stop();
  }

  #receiver(manifest: SnapshotManifest, indexes: Iterable<number>): ReceivedSnapshot {
    const { crypto, timers } = this.#parts;
    const chunks = this.#chunks(manifest, [...indexes]);
    return new ReceivedSnapshot(manifest, { crypto, timers, chunks, newState: () => this.#newState() });
  }

  #chunks(manifest: SnapshotManifest, indexes: readonly number[]): ReceivedChunks {
    const { disk, group, commit } = this.#parts;
    const name = this.#newName("received");
    const mine = (image: MemoryDisk): MemorySnapshot | undefined => {
      const found = image.received.get(group);
      return found !== undefined && equalBytes(found.manifest.hash, manifest.hash) ? found : undefined;
    };
    return {
      indexes,
      write: (sealed, done) => {
        const apply = (image: MemoryDisk): void => {
          const chunks = new Map(mine(image)?.chunks);
          for (const { index, chunk } of sealed) chunks.set(index, chunk);
          image.received.set(group, { manifest, chunks });
        };
        commit(name, apply, done);
      },
      read: (index) => mine(disk)?.chunks.get(index),
      keep: () => {
        const found = mine(disk);
        if (found !== undefined) disk.snapshots.set(group, found);
        disk.received.delete(group);
      },
      remove: () => {
        if (mine(disk) !== undefined) disk.received.delete(group);
      },
    };
  }

  #newName(what: string): string {
    this.#named++;
    return `${what} ${this.#named}`;
  }

  #newState(): UnusedState {
    const { disk, crypto, commit } = this.#parts;
    this.#lastState++;
    const number = this.#lastState;
    const build = new MemoryStateBuild(crypto);
    const name = `build ${number}`;
    return {
      number,
      passes: [ROW_TABLES],
      stepChunks: () => 1,
      write: (step, done) => {
        const progress = build.write(step);
        commit(
          name,
          () => undefined,
          () => done(progress),
        );
      },
      finish: (manifest, done) => {
        const built = build.finish(manifest);
        const apply = (image: MemoryDisk): void => {
          if (built !== undefined) image.unusedStates.set(`${this.#parts.group}/${number}`, built);
        };
        commit(name, apply, () => done(built !== undefined));
      },
      remove: () => disk.unusedStates.delete(`${this.#parts.group}/${number}`),
    };
  }
}
