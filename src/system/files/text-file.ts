import { createReadStream } from "node:fs";
import { localError, ProgramError, type Reason, usageError } from "../../core/base/program-error.ts";
import { NOT_TEXT, savedText } from "../../core/base/text/saved-text.ts";

/** The memory limit for one kind of input. */
export interface InputKind {
  /** The name used in messages, such as `a value`. */
  readonly name: string;
  readonly bytesMax: number;
  /** The error reason when the limit is exceeded. Defaults to a usage error. */
  readonly reason?: Reason;
  /** What to do if the file cannot be read. */
  readonly advice?: string;
}

/** Size limit for hand-written settings, cluster and context files. */
export const HAND_WRITTEN_BYTES_MAX = 256 * 1024;
/** With smaller reads, the snapshot reader would copy each chunk several times. */
const PIECE_BYTES = 256 * 1024;

/** Streams a file. Throws a ProgramError that names the file, why it cannot be read, and `advice`. */
export async function* filePieces(
  path: string,
  advice = "specify a readable file",
): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    yield* createReadStream(path, { highWaterMark: PIECE_BYTES });
  } catch (cause) {
    const message = `cannot read '${path}': ${(cause as NodeJS.ErrnoException).code ?? "unreadable"}; ${advice}`;
    throw localError("file", message, cause);
  }
}

/** Reads an entire file. Rejects like `filePieces`, or as soon as the size limit is exceeded. */
export function readBytes(path: string, kind: InputKind): Promise<Uint8Array> {
  return readWhole(filePieces(path, kind.advice), `'${path}'`, kind);
}

interface StandardInput {
  input(): AsyncIterable<Uint8Array>;
}

/** Like `readBytes`, for standard input. */
export function readInput(terminal: StandardInput, kind: InputKind): Promise<Uint8Array> {
  return readWhole(terminal.input(), "standard input", kind);
}

/** Reads and decodes a text file. Rejects like `readBytes`, and for an unsupported encoding. */
export async function readText(path: string, kind: InputKind): Promise<string> {
  return textIn(await readBytes(path, kind), path);
}

/** Like `readText`, but `-` is standard input. */
export async function readTextOrInput(
  terminal: StandardInput,
  path: string,
  kind: InputKind,
): Promise<string> {
  return path === "-" ? textIn(await readInput(terminal, kind), "standard input") : readText(path, kind);
}

/** Decodes a file's bytes. Throws a usage error for invalid text. */
export function textIn(bytes: Uint8Array, name: string): string {
  const text = savedText(bytes);
  if (text === undefined) throw usageError(`${name} is ${NOT_TEXT}`);
  return text;
}

function readWhole(pieces: AsyncIterable<Uint8Array>, source: string, kind: InputKind): Promise<Uint8Array> {
  const { name, bytesMax, reason = "usage" } = kind;
  const message = `${source} is too large: the limit for ${name} is ${bytesMax} bytes`;
  return joinedUpTo(pieces, bytesMax, () => new ProgramError(message, { reason, code: "too_large" }));
}

/** Concatenates the pieces. Rejects with `tooLarge` as soon as they exceed `bytesMax`. */
export async function joinedUpTo(
  pieces: AsyncIterable<Uint8Array>,
  bytesMax: number,
  tooLarge: () => Error,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of pieces) {
    bytes += piece.length;
    if (bytes > bytesMax) throw tooLarge();
    parts.push(piece);
  }
  return Buffer.concat(parts);
}
