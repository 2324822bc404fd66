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

/** Consecutive rows of a stream, from the byte `start` to `end`. */
export interface RowPage {
  readonly rows: readonly StoredRow[];
  readonly start: number;
  readonly end: number;
  /** Where a view into one of the rows begins in the stream. */
  offsetOf(view: Uint8Array): number;
}

/** The rows between two offsets. The caller verifies them. Throws SnapshotFileError and LayoutError. */
export function* rowPages(stream: StoredStream, from: number, to: number): Generator<RowPage> {
  for (let next = from, bytes = CHUNK_BYTES; next < to; ) {
    const start = next;
    const piece = stream.read(start, Math.min(bytes, to - start));
    const { rows, rest } = splitRows(piece);
    if (rows.length === 0 && start + piece.length === to) throw damaged("its last row is cut off");
    bytes = rows.length === 0 ? 2 * bytes : CHUNK_BYTES;
    next += piece.length - rest.length;
    yield { rows, start, end: next, offsetOf: (view) => start + view.byteOffset - piece.byteOffset };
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
  return { manifest, read: (offset, length) => scratch.read(start + offset, length) };
}
