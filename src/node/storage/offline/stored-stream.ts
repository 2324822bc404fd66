import { join } from "node:path";
import { equalBytes } from "../../../core/base/bytes.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { SYSTEM_FILES } from "../directory/files.ts";
import { lengthOf, RECORD_HEADER_BYTES } from "../format/record.ts";
import { SNAPSHOT_DIRECTORY_PATTERN } from "../format/schema.ts";
import { openChunk } from "../format/snapshot-chunks.ts";
import { ValueFile } from "../lmdb/value-file.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import { CHUNK_BYTES } from "../snapshot.ts";
import { damaged } from "../snapshots/snapshot-file.ts";

/** The concatenated contents of a snapshot's chunks. */
export interface StoredStream {
  readonly manifest: SnapshotManifest;
  /** Fills `target`, and returns it. The range lies within `manifest.bytes`. Throws SnapshotFileError. */
  read(offset: number, target: Uint8Array): Uint8Array;
}

/** A snapshot in the directory of a running node. It stays readable until it is closed, even if the node deletes it. */
export class NodeSnapshot implements StoredStream {
  readonly manifest: SnapshotManifest;
  readonly #chunks: ValueFile;
  readonly #crypto: Crypto;
  /** The content size of every chunk but the last. It depends on the release that wrote them. */
  readonly #chunkBytes: number;
  readonly #chunk = new Uint8Array(RECORD_HEADER_BYTES + CHUNK_BYTES);
  #verifiedChunks = 0;

  private constructor(manifest: SnapshotManifest, chunks: ValueFile, crypto: Crypto) {
    this.manifest = manifest;
    this.#chunks = chunks;
    this.#crypto = crypto;
    // A corrupt length makes the first chunk fail verification.
    this.#chunkBytes = Math.max(1, lengthOf(chunks.read(0, 0, this.#chunk)) - RECORD_HEADER_BYTES);
  }

  /** Undefined unless the directory has this snapshot, and it can be opened. */
  static async open(
    dataDirectory: string,
    manifest: SnapshotManifest,
    crypto: Crypto,
  ): Promise<NodeSnapshot | undefined> {
    for (const name of SYSTEM_FILES.list(dataDirectory).filter((one) =>
      SNAPSHOT_DIRECTORY_PATTERN.test(one),
    )) {
      // Other snapshots may be partially written or deleted.
      const chunks = await chunksOf(join(dataDirectory, name), manifest).catch(() => undefined);
      if (chunks !== undefined) return new NodeSnapshot(manifest, chunks, crypto);
    }
    return undefined;
  }

  read(offset: number, target: Uint8Array): Uint8Array {
    for (let done = 0; done < target.length;) {
      const [index, from] = [
        Math.floor((offset + done) / this.#chunkBytes),
        (offset + done) % this.#chunkBytes,
      ];
      this.#verifyUpTo(index);
      const part = target.subarray(done, done + this.#chunkBytes - from);
      this.#chunks.read(index, RECORD_HEADER_BYTES + from, part);
      done += part.length;
    }
    return target;
  }

  close(): Promise<void> {
    return this.#chunks.close();
  }

  #verifyUpTo(last: number): void {
    for (; this.#verifiedChunks <= last; this.#verifiedChunks++) {
      const index = this.#verifiedChunks;
      const contentBytes = Math.min(this.#chunkBytes, this.manifest.bytes - index * this.#chunkBytes);
      const chunk = this.#chunks.read(index, 0, this.#chunk.subarray(0, RECORD_HEADER_BYTES + contentBytes));
      if (openChunk(this.#crypto, index, chunk) === undefined)
        throw damaged(`chunk ${index} failed verification`);
    }
  }
}

async function chunksOf(path: string, { encoded }: SnapshotManifest): Promise<ValueFile | undefined> {
  const meta = await ValueFile.open(path, "meta");
  const stored = meta.read(0, RECORD_HEADER_BYTES, new Uint8Array(encoded.length));
  await meta.close();
  return equalBytes(stored, encoded) ? ValueFile.open(path, "chunks") : undefined;
}
