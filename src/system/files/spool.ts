import { type FileHandle, open, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withScratch } from "./scratch.ts";
import { filePieces } from "./text-file.ts";
import { local } from "./whole-file.ts";

const MEMORY_BYTES_MAX = 64 * 1024 * 1024;

/** Returns the same bytes at each call. */
export type Rereadable = () => AsyncIterable<Uint8Array>;

/**
 * Lets `use` read a file or a stream several times. The first reading must reach the end before another begins. What a pipe
 * yields beyond `memoryBytesMax` is kept in a temporary file. That file has no name, so not even a killed process leaves it behind.
 */
export async function withRereadable<T>(
  source: string | AsyncIterable<Uint8Array>,
  use: (read: Rereadable) => Promise<T>,
  memoryBytesMax = MEMORY_BYTES_MAX,
): Promise<T> {
  if (typeof source === "string" && (await stat(source).catch(() => undefined))?.isFile())
    return use(() => filePieces(source));
  const pieces = typeof source === "string" ? filePieces(source) : source;
  const held: Uint8Array[] = [];
  let file: FileHandle | undefined;
  let isComplete = false;
  const spill = async (piece: Uint8Array): Promise<void> => {
    file ??= await withScratch(undefined, (path) => open(join(path, "input"), "wx+", 0o600));
    await file.appendFile(piece);
  };
  async function* first(): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const piece of pieces) {
      bytes += piece.length;
      if (bytes <= memoryBytesMax) held.push(piece);
      else await local(tmpdir(), () => spill(piece));
      yield piece;
    }
    isComplete = true;
  }
  async function* again(): AsyncGenerator<Uint8Array> {
    yield* held;
    if (file !== undefined) yield* file.createReadStream({ start: 0, autoClose: false });
  }
  try {
    return await use(() => (isComplete ? again() : first()));
  } finally {
    await file?.close();
  }
}
