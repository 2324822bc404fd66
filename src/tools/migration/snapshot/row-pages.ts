import { equalBytes } from "../../../core/base/bytes.ts";
import type { Job } from "../../../core/base/job.ts";
import {
  CHUNK_BYTES,
  ChunkChain,
  openChunk,
  type StoredRow,
  splitRows,
} from "../../../node/storage/format/snapshot-chunks.ts";
import type { StoredStream } from "../../../node/storage/offline/stored-stream.ts";
import { damaged } from "../../../node/storage/snapshots/snapshot-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import type { SnapshotStream } from "../../backup/snapshot/snapshot-job.ts";
import type { ScratchFile } from "./scratch-file.ts";

/** The bytes of consecutive rows. */
export interface StreamPart {
  readonly start: number;
  readonly end: number;
}

export interface RowPage extends StreamPart {
  readonly rows: readonly StoredRow[];
  /** Where a view into one of the rows begins in the stream. */
  offsetOf(view: Uint8Array): number;
}

/**
 * The rows in these parts of a stream. The caller verifies them. Each page overwrites the memory of the one before, because new
 * buffers would keep the garbage collector busy. Throws SnapshotFileError and LayoutError.
 */
export function* rowPages(stream: StoredStream, parts: readonly StreamPart[]): Generator<RowPage> {
  let memory = new Uint8Array(CHUNK_BYTES);
  for (const part of parts)
    for (let next = part.start; next < part.end; ) {
      const start = next;
      const piece = stream.read(start, memory.subarray(0, part.end - start));
      const { rows, rest } = splitRows(piece);
      if (rows.length === 0 && start + piece.length === part.end) throw damaged("its last row is cut off");
      if (rows.length === 0) memory = new Uint8Array(2 * memory.length);
      next += piece.length - rest.length;
      yield { rows, start, end: next, offsetOf: (view) => start + view.byteOffset };
    }
}

/** Verifies a snapshot that arrives from elsewhere, and stores it at the end of the scratch file. Rejects with SnapshotFileError. */
export async function receivedStream(
  { manifest, chunks }: SnapshotStream,
  scratch: ScratchFile,
  job: Job,
): Promise<StoredStream> {
  const crypto = new SystemCrypto();
  const chain = new ChunkChain(crypto);
  const start = scratch.bytes;
  let index = 0;
  for await (const chunk of chunks) {
    job.signal.throwIfAborted();
    const content = openChunk(crypto, index, chunk);
    if (content === undefined) throw damaged(`chunk ${index} fails its check`);
    chain.add(content);
    await scratch.append(content);
    job.onProgress(++index / manifest.chunks, `${index} of ${manifest.chunks} chunks read`);
  }
  if (!equalBytes(chain.hash, manifest.chain)) throw damaged("its hash does not match its content");
  await scratch.flush();
  return { manifest, read: (offset, target) => scratch.readInto(start + offset, target) };
}
