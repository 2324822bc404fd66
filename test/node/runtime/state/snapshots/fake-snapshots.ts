import { equalBytes } from "../../../../../src/core/base/bytes.ts";
import type { Slot } from "../../../../../src/core/base/ids.ts";
import { FRESH_META } from "../../../../../src/core/kv/state.ts";
import type {
  BuiltState,
  SnapshotDraft,
  SnapshotManifest,
  SnapshotOutline,
  SnapshotReceiver,
  SnapshotSpace,
  SnapshotStorage,
} from "../../../../../src/node/storage/snapshot.ts";
import { outlineOf } from "../../../../../src/node/storage/snapshot.ts";

/** A manifest identified by its watermark and `salt`. */
export function manifestAt(watermark: number, chunks = 3, salt = 0): SnapshotManifest {
  const hash = new Uint8Array(32).fill(salt, 8);
  new DataView(hash.buffer).setFloat64(0, watermark);
  return {
    watermark: watermark as Slot,
    digest: watermark * 7,
    stateHash: watermark * 11,
    membership: { epoch: 1, members: [], nextNodeId: 1 },
    machine: FRESH_META,
    counts: { eventRows: 0, tombstones: 0 },
    clusterId: new Uint8Array(32),
    chunks,
    bytes: chunks * 1000,
    chain: new Uint8Array(32),
    encoded: Uint8Array.of(...hash, chunks),
    hash,
  };
}

/** Chunk `index` of a snapshot. */
export function chunkOf(manifest: SnapshotManifest, index: number): Uint8Array {
  return Uint8Array.of(...manifest.hash, index);
}

class FakeReceiver implements SnapshotReceiver {
  outline: SnapshotOutline;
  manifest: SnapshotManifest | undefined;
  #onBuilt: ((built: BuiltState) => void) | undefined;
  readonly #has = new Set<number>();
  isAbandoned = false;
  built: BuiltState = { kind: "built", state: 2 };
  /** Operations that the test has to finish. */
  readonly pending: (() => void)[] = [];

  constructor(outline: SnapshotOutline) {
    this.outline = outline;
  }

  describe(manifest: SnapshotManifest): void {
    this.manifest = manifest;
    this.outline = outlineOf(manifest);
  }

  nextMissing(from: number): number {
    let index = from;
    while (this.#has.has(index)) index++;
    return index;
  }

  add(index: number, chunk: Uint8Array, done: () => void): boolean {
    if (this.manifest !== undefined && !equalBytes(chunk, chunkOf(this.manifest, index))) return false;
    this.#has.add(index);
    this.pending.push(done);
    return true;
  }

  build(done: (built: BuiltState) => void): void {
    this.#onBuilt = done;
  }

  abandon(): void {
    this.isAbandoned = true;
  }

  finish(): void {
    for (const done of this.pending.splice(0)) done();
    if (this.nextMissing(0) !== this.manifest?.chunks) return;
    this.isAbandoned ||= this.built.kind === "damaged";
    this.#onBuilt?.(this.built);
  }
}

/** A snapshot storage that the test controls. */
export class FakeSnapshots implements SnapshotStorage {
  latest: SnapshotManifest | undefined;
  isWriting = false;
  readonly isRemoving = false;
  draft: SnapshotDraft | undefined;
  writes = 0;
  space: SnapshotSpace | undefined;
  receiver: FakeReceiver | undefined;
  #onWritten: ((manifest: SnapshotManifest) => void) | undefined;

  get receiving(): SnapshotReceiver | undefined {
    return this.receiver?.isAbandoned === false ? this.receiver : undefined;
  }

  write(done: (manifest: SnapshotManifest) => void, space?: SnapshotSpace): void {
    this.space = space;
    this.isWriting = true;
    this.writes++;
    this.#onWritten = done;
  }

  /** Completes the snapshot that is being written. */
  written(manifest: SnapshotManifest): void {
    this.latest = manifest;
    this.isWriting = false;
    this.#onWritten?.(manifest);
  }

  readChunk(index: number): Uint8Array | undefined {
    return this.latest === undefined ? undefined : chunkOf(this.latest, index);
  }

  discard(): void {
    this.latest = undefined;
  }

  manifestOf(encoded: Uint8Array): SnapshotManifest | undefined {
    if (encoded.length !== 33) return undefined;
    return manifestAt(
      new DataView(encoded.buffer, encoded.byteOffset).getFloat64(0),
      encoded[32],
      encoded[8],
    );
  }

  receive(outline: SnapshotOutline): SnapshotReceiver {
    const known = this.receiver;
    if (known?.isAbandoned === false && equalBytes(known.outline.name, outline.name)) return known;
    this.receiver = new FakeReceiver(outline);
    return this.receiver;
  }
}
