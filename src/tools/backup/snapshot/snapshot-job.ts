import { assert } from "../../../core/base/assert.ts";
import type { Job } from "../../../core/base/job.ts";
import { RECORD_HEADER_BYTES } from "../../../node/storage/format/record.ts";
import {
  ChunkChain,
  cutChunks,
  openChunk,
  STREAM_START,
  streamOf,
} from "../../../node/storage/format/snapshot-chunks.ts";
import { makeManifest } from "../../../node/storage/format/snapshot-manifest.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import {
  damaged,
  fileChunk,
  fileHeader,
  fileTrailer,
  refuseMismatch,
} from "../../../node/storage/snapshots/snapshot-file.ts";
import type { SnapshotSource } from "../../../node/storage/snapshots/snapshot-source.ts";
import type { WholeFile } from "../../../system/files/whole-file.ts";
import { collectSpentBuffers } from "../../../system/io/spent-buffers.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";

const crypto = new SystemCrypto();

/** The destination of a snapshot. */
export type Sink = Pick<WholeFile, "write" | "finish"> & AsyncDisposable;
export type SeekableSink = Sink & Pick<WholeFile, "rewriteStart">;

/** A snapshot that is not split into chunks yet, so its manifest does not describe them. */
export type RowSource = Pick<SnapshotSource, "manifest" | "rows">;

/** A manifest with its sealed chunks. */
export interface SnapshotStream {
  readonly manifest: SnapshotManifest;
  readonly chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  /** This process seals the chunks, and `chunks` throws unless they match the manifest. */
  readonly isVerified?: boolean;
}

/** Throws SnapshotFileError, at the latest after the last chunk. */
async function* verifiedChunks({ manifest, chunks }: SnapshotStream): AsyncGenerator<Uint8Array> {
  const chain = new ChunkChain(crypto);
  let index = 0;
  for await (const chunk of chunks) {
    const content = openChunk(crypto, index, chunk);
    if (content === undefined) throw damaged(`chunk ${index} is damaged`);
    chain.add(content);
    index++;
    yield chunk;
  }
  refuseMismatch(manifest, { chunks: index, chain: chain.hash });
}

/** The content of each chunk. Throws SnapshotFileError, at the latest after the last one. */
export async function* verifiedContents(snapshot: SnapshotStream): AsyncGenerator<Uint8Array> {
  for await (const chunk of verifiedChunks(snapshot)) yield chunk.subarray(RECORD_HEADER_BYTES);
}

/** Like `writeSnapshot`, in a single pass over local rows. The header has their hash, so it is rewritten at the end. */
export async function writeRows(
  { manifest: draft, rows }: RowSource,
  sink: SeekableSink,
  job: Job,
): Promise<SnapshotManifest> {
  await using _sink = sink;
  let progress = STREAM_START;
  const write = async (streams: readonly Uint8Array[], isEnd: boolean): Promise<void> => {
    job.signal.throwIfAborted();
    const cut = cutChunks(crypto, { progress, streams, isEnd });
    progress = cut.progress;
    for (const { chunk } of cut.sealed) for (const part of fileChunk(chunk)) await sink.write(part);
  };
  const headerBytes = fileHeader(crypto, draft, 0).length;
  await sink.write(new Uint8Array(headerBytes));
  let keys = 0;
  for await (const page of rows()) {
    await write([streamOf(page)], false);
    if (page[0]?.table !== "keys") continue;
    keys += page.length;
    job.onProgress(keys / draft.machine.keyCount, `${keys} of ${draft.machine.keyCount} keys written`);
  }
  await write([], true);
  const { chunks, bytes, chain } = progress;
  const manifest = makeManifest(crypto, { ...draft, chunks, bytes, chain });
  const header = fileHeader(crypto, manifest, Date.now());
  assert(header.length === headerBytes, "the header fits the space reserved for it");
  await sink.write(fileTrailer(crypto, header, chain));
  await sink.rewriteStart(header);
  await sink.finish();
  return manifest;
}

/** Verifies a snapshot while writing it. Commits the sink on success and aborts it on failure. */
export async function writeSnapshot(snapshot: SnapshotStream, sink: Sink, job: Job): Promise<void> {
  await using _sink = sink;
  const { manifest, chunks, isVerified } = snapshot;
  const header = fileHeader(crypto, manifest, Date.now());
  await sink.write(header);
  let written = 0;
  for await (const chunk of isVerified ? chunks : verifiedChunks(snapshot)) {
    job.signal.throwIfAborted();
    for (const part of fileChunk(chunk)) await sink.write(part);
    collectSpentBuffers();
    written++;
    job.onProgress(written / manifest.chunks, `${written} of ${manifest.chunks} chunks written`);
  }
  await sink.write(fileTrailer(crypto, header, manifest.chain));
  await sink.finish();
}
