import { usageError } from "../../core/base/program-error.ts";
import { decoderFor, MARK_BYTES, NOT_TEXT } from "../../core/base/text/saved-text.ts";

/** A line without its terminator, numbered from 1. */
export interface TextLine {
  readonly text: string;
  readonly number: number;
}

/** Decodes a stream, as `savedText` decodes a file. Throws a usage error for invalid text. */
export async function* decodedPieces(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let head = Buffer.alloc(0);
  let decoder: ReturnType<typeof decoderFor> | undefined;
  const decode = (bytes: Uint8Array, stream: boolean): string => {
    decoder ??= decoderFor(bytes);
    try {
      return decoder.decode(bytes, { stream });
    } catch {
      // biome-ignore lint/style/useErrorCause: the decoder's error says nothing more.
      throw usageError(`the input is ${NOT_TEXT}`);
    }
  };
  for await (const piece of pieces) {
    if (decoder === undefined) head = Buffer.concat([head, piece]);
    if (head.length >= MARK_BYTES) yield decode(decoder === undefined ? head : piece, true);
  }
  yield decode(decoder === undefined ? head : new Uint8Array(), false);
}

/** Splits a stream into lines; the last needs no terminator. A line above `lengthMax` is a usage error, which bounds memory. */
export async function* textLines(pieces: AsyncIterable<string>, lengthMax: number): AsyncGenerator<TextLine> {
  let text = "";
  let number = 1;
  /** The previous piece ended in CR, so a leading LF is part of the same line ending. */
  let isAfterReturn = false;
  for await (const piece of pieces) {
    const parts = piece.slice(isAfterReturn && piece.startsWith("\n") ? 1 : 0).split(/\r\n?|\n/);
    for (const [index, part] of parts.entries()) {
      text += part;
      if (text.length > lengthMax) throw usageError(`line ${number} is longer than ${lengthMax} characters`);
      if (index === parts.length - 1) break;
      yield { text, number: number++ };
      text = "";
    }
    if (piece !== "") isAfterReturn = piece.endsWith("\r");
  }
  if (text !== "") yield { text, number };
}
