import { assert } from "../../../core/base/assert.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import type { Job } from "../../../core/base/job.ts";
import {
  ChunkChain,
  cutChunks,
  openChunk,
  STREAM_START,
  streamOf,
} from "../../../node/storage/format/snapshot-chunks.ts";
import type { JoinedRows } from "../../../node/storage/offline/offline-join.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import {
  damaged,
  fileChunks,
  fileHeader,
  fileTrailer,
  SnapshotFileWriter,
} from "../../../node/storage/snapshots/snapshot-file.ts";
import type { WholeFile } from "../../../system/files/whole-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";

/** The destination of a snapshot. */
export type Sink = Pick<WholeFile, "write" | "finish" | "abandon">;
export type SeekableSink = Sink & Pick<WholeFile, "rewriteStart">;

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

/** Like `writeSnapshot`, in a single pass over local rows. The header has their hash, so it is rewritten at the end. */
export async function writeRows(
  { rows, base }: { readonly rows: JoinedRows; readonly base: SnapshotManifest },
  sink: SeekableSink,
  job: Job,
): Promise<SnapshotManifest> {
  const crypto = new SystemCrypto();
  let progress = STREAM_START;
  const write = (streams: readonly Uint8Array[], isEnd: boolean): Promise<void> => {
    job.signal.throwIfAborted();
    const cut = cutChunks(crypto, { progress, streams, isEnd });
    progress = cut.progress;
    return sink.write(fileChunks(cut.sealed.map(({ chunk }) => chunk)));
  };
  try {
    const draft = rows.manifest(base, progress);
    const headerBytes = fileHeader(crypto, draft, 0).length;
    await sink.write(new Uint8Array(headerBytes));
    let keys = 0;
    for (const page of rows.allPages(draft)) {
      await write([streamOf(page)], false);
      if (page[0]?.table !== "keys") continue;
      keys += page.length;
      job.onProgress(keys / draft.machine.keyCount, `${keys} of ${draft.machine.keyCount} keys written`);
    }
    await write([], true);
    const manifest = rows.manifest(base, progress);
    const header = fileHeader(crypto, manifest, Date.now());
    assert(header.length === headerBytes, "the header fits the space reserved for it");
    await sink.write(fileTrailer(crypto, header, manifest.chain));
    await sink.rewriteStart(header);
    await sink.finish();
    return manifest;
  } finally {
    await sink.abandon();
  }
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
