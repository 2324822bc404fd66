import { equalBytes } from "../../../core/base/bytes.ts";
import type { Job } from "../../../core/base/job.ts";
import { ChunkChain, openChunk } from "../../../node/storage/format/snapshot-chunks.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { damaged, SnapshotFileWriter } from "../../../node/storage/snapshots/snapshot-file.ts";
import type { WholeFile } from "../../../system/files/whole-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";

/** The destination of a snapshot. */
export type Sink = Pick<WholeFile, "write" | "finish" | "abandon">;

/** A manifest with its sealed chunks. */
export interface SnapshotStream {
  readonly manifest: SnapshotManifest;
  readonly chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

/** The content of each chunk. Throws SnapshotFileError, at the latest after the last one. */
export async function* verifiedContents({ manifest, chunks }: SnapshotStream): AsyncGenerator<Uint8Array> {
  const crypto = new SystemCrypto();
  const chain = new ChunkChain(crypto);
  let index = 0;
  for await (const chunk of chunks) {
    const content = openChunk(crypto, index, chunk);
    if (content === undefined) throw damaged(`chunk ${index} fails its check`);
    chain.add(content);
    index++;
    yield content;
  }
  if (!equalBytes(chain.hash, manifest.chain)) throw damaged("its hash does not match its content");
}

/** Verifies a snapshot while writing it. Commits the sink on success and aborts it on failure. */
export async function writeSnapshot(
  { manifest, chunks }: SnapshotStream,
  sink: Sink,
  job: Job,
): Promise<void> {
  const writer = new SnapshotFileWriter(new SystemCrypto(), manifest, Date.now());
  try {
    await sink.write(writer.header());
    let written = 0;
    for await (const chunk of chunks) {
      job.signal.throwIfAborted();
      await sink.write(writer.chunk(chunk));
      written++;
      job.onProgress(written / manifest.chunks, `${written} of ${manifest.chunks} chunks written`);
    }
    await sink.write(writer.trailer());
    await sink.finish();
  } finally {
    await sink.abandon();
  }
}
