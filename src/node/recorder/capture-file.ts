import { open, stat } from "node:fs/promises";
import { crc32 } from "node:zlib";
import { localError } from "../../core/base/program-error.ts";
import { filePieces, readBytes } from "../../system/files/text-file.ts";
import { type ByTape, CAPTURE_VERSION, type Capture, type Part } from "./capture.ts";

const MAGIC = "kvd capture ";
const FIRST_LINE = `${MAGIC}${CAPTURE_VERSION}\n`;
const CHECKSUM_BYTES = 4;
const GZIP_MAGIC = "\x1f\x8b";
const COMPRESSED_ADVICE =
  "is compressed. If it is from kvadm bundle, unpack it with tar xzf and specify kvd-bundle-*/cluster.capture " +
  "or a file in kvd-bundle-*/faults/; unpack a single file with gunzip";

/** A capture in which each block is replaced by its length. */
interface Contents extends Omit<Capture, "parts"> {
  readonly parts: readonly (Omit<Part, "blocks"> & { readonly blocks: ByTape<number> })[];
}

/** Layout: a format line, a JSON line, the blocks, and a CRC-32 of all preceding bytes. */
export function encodeCapture(capture: Capture): Uint8Array {
  const blocks = capture.parts.flatMap(({ blocks }) => [...blocks.protocol, ...blocks.requests]);
  const parts = capture.parts.map((part) => ({
    ...part,
    blocks: mapBlocks(part.blocks, ({ length }) => length),
  }));
  const head = Buffer.from(`${FIRST_LINE}${JSON.stringify({ ...capture, parts } satisfies Contents)}\n`);
  const file = Buffer.concat([head, ...blocks, new Uint8Array(CHECKSUM_BYTES)]);
  file.writeUInt32LE(crc32(file.subarray(0, -CHECKSUM_BYTES)), file.length - CHECKSUM_BYTES);
  return file;
}

/** Rejects with a ProgramError unless the file is a complete capture. */
export async function readCapture(path: string): Promise<Capture> {
  const { buffer, byteOffset, length } = await captureBytes(path);
  const file = Buffer.from(buffer, byteOffset, length);
  const flaw = flawOf(file);
  if (flaw !== undefined) throw localError("capture", `'${path}' ${flaw}`);
  let at = file.indexOf("\n", FIRST_LINE.length) + 1;
  const contents: Contents = JSON.parse(file.toString("utf8", FIRST_LINE.length, at));
  const take = (bytes: number): Uint8Array => {
    at += bytes;
    return file.subarray(at - bytes, at);
  };
  return {
    ...contents,
    parts: contents.parts.map((part) => ({ ...part, blocks: mapBlocks(part.blocks, take) })),
  };
}

/** Stops early if the file has no capture header, because the first bytes suffice for the error message. */
async function captureBytes(path: string): Promise<Uint8Array> {
  const isFile = (await stat(path).catch(() => undefined))?.isFile() === true;
  if (isFile)
    for await (const piece of filePieces(path)) {
      if (Buffer.from(piece).toString("latin1", 0, FIRST_LINE.length) !== FIRST_LINE) return piece;
      break;
    }
  return readBytes(path, { name: "a capture", bytesMax: 1024 ** 3 });
}

/**
 * Whether the file has a capture header, or a bundle header, which `readCapture` rejects with a hint. Pipes are not
 * read.
 */
export async function isCaptureOrBundle(path: string): Promise<boolean> {
  try {
    if (!(await stat(path)).isFile()) return false;
    const file = await open(path);
    const { buffer } = await file
      .read(Buffer.alloc(MAGIC.length), 0, MAGIC.length, 0)
      .finally(() => file.close());
    return [MAGIC, GZIP_MAGIC].some((magic) => buffer.toString("latin1").startsWith(magic));
  } catch {
    return false;
  }
}

function flawOf(file: Buffer): string | undefined {
  const start = file.toString("latin1", 0, FIRST_LINE.length);
  if (start.startsWith(GZIP_MAGIC)) return COMPRESSED_ADVICE;
  if (!start.startsWith(MAGIC)) return "is not a capture; create one with kvadm trace capture FILE";
  if (start !== FIRST_LINE) return "has an unsupported format; use the kvd version that wrote it";
  const isWhole =
    crc32(file.subarray(0, -CHECKSUM_BYTES)) === file.readUInt32LE(file.length - CHECKSUM_BYTES);
  return isWhole ? undefined : "is incomplete or damaged; copy or capture it again";
}

function mapBlocks<From, To>({ protocol, requests }: ByTape<From>, map: (block: From) => To): ByTape<To> {
  return { protocol: protocol.map(map), requests: requests.map(map) };
}
