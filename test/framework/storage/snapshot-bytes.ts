import { present } from "../../../src/core/base/assert.ts";
import type { SnapshotManifest } from "../../../src/node/storage/snapshot.ts";
import { fileChunk, fileHeader, fileTrailer } from "../../../src/node/storage/snapshots/snapshot-file.ts";
import { crypto } from "./storage-fixture.ts";

/** A node's snapshot as a file. */
export function snapshotBytes(
  snapshots: { readChunk(index: number): Uint8Array | undefined },
  manifest: SnapshotManifest,
  savedMs = 0,
): Buffer {
  const header = fileHeader(crypto, manifest, savedMs);
  const chunks = Array.from({ length: manifest.chunks }, (_, index) =>
    present(snapshots.readChunk(index), "the chunk is intact"),
  );
  return Buffer.concat([header, ...chunks.flatMap(fileChunk), fileTrailer(crypto, header, manifest.chain)]);
}
