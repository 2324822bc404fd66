import { CLUSTER_0_2, type ClusterVersion } from "../../core/base/cluster-version.ts";
import type { Slot } from "../../core/base/ids.ts";
import type { MachineMeta } from "../../core/kv/state.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";

/**
 * A snapshot is one stream of rows, cut into chunks of this many bytes; the last one may be shorter. A row
 * may continue in the next chunk, so that a chunk always fits a message, however large a row is.
 */
export const CHUNK_BYTES = 256 * 1024;
/** A large state is built in commits of this many chunks. Each commit also rewrites about ten pages, which adds 1 %. */
export const BUILD_CHUNKS = 16;

/** Row counts on disk, including compacted changes. */
export interface ChangeCounts {
  readonly eventRows: number;
  readonly tombstones: number;
}

/** A state's metadata. */
export interface StateMark {
  /** The state covers all slots below this one. */
  readonly watermark: Slot;
  /** The chain digest at the watermark. */
  readonly digest: number;
  /** The hash of the state at the watermark. */
  readonly stateHash: number;
  /** The membership at the watermark. */
  readonly membership: Membership;
  readonly machine: MachineMeta;
  readonly counts: ChangeCounts;
}

/**
 * Describes a snapshot: the state of one group after all slots below the watermark, as a series of chunks.
 */
export interface SnapshotManifest extends StateMark {
  readonly clusterId: Uint8Array;
  readonly chunks: number;
  /** The total size of all chunks, excluding headers. */
  readonly bytes: number;
  /** A SHA-256 hash chain over the chunks: each link hashes the previous link and the next chunk's hash. */
  readonly chain: Uint8Array;
  /** All fields above in encoded form, for a peer or a file. */
  readonly encoded: Uint8Array;
  /** SHA-256 of `encoded`. Snapshots with the same hash have the same chunks. */
  readonly hash: Uint8Array;
}

/** Gives the log and the state priority over a snapshot when the disk fills up. */
export interface SnapshotSpace {
  /** Called before each commit. */
  fits(bytes: number): boolean;
  /** Called when the snapshot is dropped because of insufficient disk space, or because it hit the resource limit `limit`. */
  onDropped(limit?: string): void;
}

/** The snapshot metadata available to a receiver before the manifest arrives. */
export interface SnapshotOutline {
  /** The id of the draft, or else the hash of the manifest. */
  readonly name: Uint8Array;
  /** Lower bounds for the snapshot's watermark and version. */
  readonly watermarkMin: Slot;
  readonly clusterVersion: ClusterVersion;
}

export function outlineOf({ hash, watermark, machine }: SnapshotManifest): SnapshotOutline {
  return { name: hash, watermarkMin: watermark, clusterVersion: machine.clusterVersion ?? CLUSTER_0_2 };
}

/** A snapshot being written. Its first chunks are final, so they can be sent before it has a manifest. */
export interface SnapshotDraft extends Omit<SnapshotOutline, "name"> {
  /** The chunks that are on disk. */
  readonly chunks: number;
  /** Returns the chunk in wire format, or undefined if it is damaged. */
  readChunk(index: number): Uint8Array | undefined;
}

/** One group's snapshots on this node's disk. Snapshot operations do not block state flushes. */
export interface SnapshotStorage {
  /** The last complete snapshot. Its chunks can be read until another one replaces it. */
  readonly latest: SnapshotManifest | undefined;
  readonly isWriting: boolean;
  readonly draft: SnapshotDraft | undefined;
  /** How much of the in-progress snapshot is on disk, if known. */
  readonly writtenBytes?: number;
  /**
   * Writes a snapshot of the state as of the end of the write. One at a time, and not during an install. `done` runs in
   * a later callback, once the snapshot is the latest.
   */
  write(done: (manifest: SnapshotManifest) => void, space?: SnapshotSpace): void;
  /** Chunk `index` of the latest snapshot, in wire format. If it is damaged, returns undefined and discards the snapshot. */
  readChunk(index: number): Uint8Array | undefined;
  /** Deletes the latest snapshot. */
  discard(): void;
  /** Whether files are still being deleted. */
  readonly isRemoving: boolean;
  /** Decodes the manifest that a peer sent. Undefined if it is malformed or belongs to another cluster. */
  manifestOf(encoded: Uint8Array): SnapshotManifest | undefined;
  /** The snapshot being received, or one that the previous process left unfinished. */
  readonly receiving: SnapshotReceiver | undefined;
  /** Starts or resumes receiving a snapshot. Discards any other partial snapshot. */
  receive(outline: SnapshotOutline, space?: SnapshotSpace): SnapshotReceiver;
}

/** Builds a state from the chunks of a peer's snapshot as they arrive. Progress survives a restart. */
export interface SnapshotReceiver {
  /** Taken from the manifest once that is available. */
  readonly outline: SnapshotOutline;
  /** Undefined until `describe`, which has to wait while the peer is still writing the snapshot. */
  readonly manifest: SnapshotManifest | undefined;
  /** Call once. */
  describe(manifest: SnapshotManifest): void;
  /** The first missing chunk at or above `from`. */
  nextMissing(from: number): number;
  /**
   * Adds a received chunk. Returns false and ignores it if it is corrupt or not needed. `done` runs in a later callback
   * once the state has the rows of this chunk and of all before it. Until then the chunk is in memory. The build may
   * wait until it has BUILD_CHUNKS chunks.
   */
  add(index: number, chunk: Uint8Array, done: () => void): boolean;
  /**
   * The most recent `done` runs once the state is complete, durable and verified, and ready for an `install`. `damaged`
   * means that it does not match the manifest, and that everything was dropped. Chunks after a gap are discarded.
   */
  build(done: (built: BuiltState) => void): void;
  /** Drops the snapshot, and the state that was built from it. */
  abandon(): void;
}

export type BuiltState = { readonly kind: "built"; readonly state: number } | { readonly kind: "damaged" };
