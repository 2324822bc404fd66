import type { Job } from "../../../core/base/job.ts";
import { type StoredRow, splitRows } from "../../../node/storage/format/snapshot-chunks.ts";
import type { StoredStream } from "../../../node/storage/offline/stored-stream.ts";
import { CHUNK_BYTES } from "../../../node/storage/snapshot.ts";
import { damaged } from "../../../node/storage/snapshots/snapshot-file.ts";
import { type SnapshotStream, verifiedContents } from "../../backup/snapshot/snapshot-job.ts";
import type { ScratchFile } from "./scratch-file.ts";

/** The bytes of consecutive rows. */
export interface StreamPart {
  readonly start: number;
  readonly end: number;
}

export interface RowPage extends StreamPart {
  readonly rows: readonly StoredRow[];
  /** The stream offset of a view into one of the rows. */
  offsetOf(view: Uint8Array): number;
}

/**
 * The rows in these parts of a stream. The caller verifies them. The page buffer is reused to reduce garbage
 * collection. Throws SnapshotFileError and LayoutError.
 */
export function* rowPages(stream: StoredStream, parts: readonly StreamPart[]): Generator<RowPage> {
  let memory = new Uint8Array(CHUNK_BYTES);
  for (const part of parts)
    for (let next = part.start; next < part.end;) {
      const start = next;
      const piece = stream.read(start, memory.subarray(0, part.end - start));
      const { rows, rest } = splitRows(piece);
      if (rows.length === 0 && start + piece.length === part.end) throw damaged("its last row is truncated");
      if (rows.length === 0) memory = new Uint8Array(2 * memory.length);
      next += piece.length - rest.length;
      yield { rows, start, end: next, offsetOf: (view) => start + view.byteOffset };
    }
}

/** Verifies an incoming snapshot and appends it to the scratch file. Rejects with SnapshotFileError. */
export async function receivedStream(
  snapshot: SnapshotStream,
  scratch: ScratchFile,
  job: Job,
): Promise<StoredStream> {
  const { manifest } = snapshot;
  const start = scratch.bytes;
  let done = 0;
  for await (const content of verifiedContents(snapshot)) {
    job.signal.throwIfAborted();
    await scratch.append(content);
    job.onProgress(++done / manifest.chunks, `${done} of ${manifest.chunks} chunks read`);
  }
  await scratch.flush();
  return { manifest, read: (offset, target) => scratch.readInto(start + offset, target) };
}
