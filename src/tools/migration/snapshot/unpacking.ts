import { pipeline, Readable } from "node:stream";
import { crc32, createGunzip } from "node:zlib";
import yauzl, { type Entry } from "yauzl";
import { machineLimitOf } from "../../../core/base/machine-limit.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { damaged, SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import type { ReadableFile } from "../bolt/bolt-reader.ts";

// Nightly jobs compress their snapshots with gzip, and k3s and RKE put theirs into a zip archive.

const PIECE_BYTES = 2 ** 16;

export function packingOf(start: Buffer): "gzip" | "zip" | undefined {
  const text = start.toString("latin1", 0, 4);
  if (text.startsWith("\x1f\x8b")) return "gzip";
  return text === "PK\x03\x04" ? "zip" : undefined;
}

/** Throws SnapshotFileError, or the ProgramError of `pieces`. */
export async function* gunzipped(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  try {
    yield* pipeline(Readable.from(pieces, { objectMode: false }), createGunzip(), () => undefined);
  } catch (error) {
    throw asDamage("gzip", error);
  }
}

/** Extracts the largest file from an archive. RKE adds a small cluster settings file. Throws SnapshotFileError. */
export async function* unzipped(archive: ReadableFile): AsyncGenerator<Uint8Array, void> {
  try {
    const options = { autoClose: false, decodeStrings: false };
    const zip = await yauzl.fromRandomAccessReaderPromise(new ArchiveReader(archive), archive.bytes, options);
    let largest: Entry | undefined;
    for await (const entry of zip.eachEntry())
      if (entry.uncompressedSize > (largest?.uncompressedSize ?? 0)) largest = entry;
    if (largest === undefined) throw damaged("its zip archive is empty");
    if (!largest.canDecodeFileData()) {
      const message =
        "this zip archive is encrypted, or uses an unsupported compression method: unpack it, and specify that file";
      throw new SnapshotFileError("not_a_snapshot", message);
    }
    let sum = 0;
    for await (const piece of await zip.openReadStreamPromise(largest)) {
      sum = crc32(piece, sum);
      yield piece;
    }
    // yauzl leaves this check to its caller.
    if (sum !== largest.crc32) throw damaged("the checksum in its zip archive does not match");
  } catch (error) {
    throw asDamage("zip", error);
  }
}

class ArchiveReader extends yauzl.RandomAccessReader {
  readonly #file: ReadableFile;

  constructor(file: ReadableFile) {
    super();
    this.#file = file;
  }

  override _readStreamForRange(start: number, end: number): Readable {
    const file = this.#file;
    function* pieces(): Generator<Buffer> {
      for (let at = start; at < end; at += PIECE_BYTES) yield file.read(at, Math.min(PIECE_BYTES, end - at));
    }
    return Readable.from(pieces(), { objectMode: false });
  }
}

function asDamage(packing: string, error: unknown): unknown {
  if (error instanceof SnapshotFileError || error instanceof ProgramError || machineLimitOf(error))
    return error;
  return damaged(`it cannot be unpacked as ${packing} (${(error as Error).message})`);
}
