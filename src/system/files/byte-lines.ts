import { usageError } from "../../core/base/program-error.ts";
import { savedLine, TextError, Utf8Converter } from "../../core/base/text/saved-text.ts";

const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;

/** A line without its terminator, numbered from 1. */
export interface ByteLine {
  readonly bytes: Uint8Array;
  readonly number: number;
}

/** The line's text; throws a usage error that names the line when it is not UTF-8. */
export function lineText({ bytes, number }: ByteLine): string {
  try {
    return savedLine(bytes, number);
  } catch (error) {
    throw error instanceof TextError ? usageError(`line ${number} is ${error.message}`) : error;
  }
}

/** Converts a stream to UTF-8 without a byte order mark. Throws a usage error for an unsupported encoding. */
export async function* utf8Pieces(
  pieces: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  const converter = new Utf8Converter();
  try {
    for await (const piece of pieces) yield converter.push(piece);
    yield converter.end();
  } catch (error) {
    throw error instanceof TextError ? usageError(`the text is ${error.message}`) : error;
  }
}

/**
 * Splits a stream into UTF-8 lines; the last needs no terminator. A line longer than `bytesMax` is a usage
 * error, which bounds memory.
 */
export async function* byteLines(
  pieces: AsyncIterable<Uint8Array>,
  bytesMax: number,
): AsyncGenerator<ByteLine, void, undefined> {
  let held: Uint8Array[] = [];
  let heldBytes = 0;
  let number = 1;
  /** The previous chunk ended in CR, so a leading LF is part of the same line ending. */
  let isAfterReturn = false;
  const take = (part: Uint8Array): void => {
    heldBytes += part.length;
    if (heldBytes > bytesMax) throw usageError(`line ${number} is longer than ${bytesMax} bytes`);
    if (part.length > 0) held.push(part);
  };
  for await (const piece of utf8Pieces(pieces)) {
    let start = 0;
    for (const end of lineEnds(piece)) {
      if (isAfterReturn && end === 0 && piece[0] === LINE_FEED) {
        start = 1;
        continue;
      }
      take(piece.subarray(start, end));
      yield { bytes: Buffer.concat(held), number };
      number++;
      held = [];
      heldBytes = 0;
      start = piece[end] === CARRIAGE_RETURN && piece[end + 1] === LINE_FEED ? end + 2 : end + 1;
    }
    take(piece.subarray(start));
    if (piece.length > 0) isAfterReturn = piece.at(-1) === CARRIAGE_RETURN;
  }
  if (heldBytes > 0) yield { bytes: Buffer.concat(held), number };
}

/** Yields the offsets of the line endings in a chunk. CRLF counts as one. */
function* lineEnds(piece: Uint8Array): Generator<number, void, undefined> {
  let feed = piece.indexOf(LINE_FEED);
  let carriage = piece.indexOf(CARRIAGE_RETURN);
  while (feed !== -1 || carriage !== -1) {
    const end = carriage !== -1 && (feed === -1 || carriage < feed) ? carriage : feed;
    yield end;
    const next = end === carriage && feed === end + 1 ? end + 2 : end + 1;
    if (feed !== -1 && feed < next) feed = piece.indexOf(LINE_FEED, next);
    if (carriage !== -1 && carriage < next) carriage = piece.indexOf(CARRIAGE_RETURN, next);
  }
}
