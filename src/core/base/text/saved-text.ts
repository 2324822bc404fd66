import { EMPTY_BYTES } from "../bytes.ts";

/**
 * Bytes that cannot be read as text without guessing their encoding. The message continues a sentence that
 * ends in `is`: `not UTF-8: ...`, followed by what to do.
 */
export class TextError extends Error {
  override readonly name = "TextError";
  /** 1-based. */
  readonly line: number;

  constructor(reason: string, { line, cause }: { readonly line: number; readonly cause?: unknown }) {
    super(reason, { cause });
    this.line = line;
  }
}

type Encoding = "utf-8" | "utf-16le" | "utf-16be";

interface Marked {
  readonly encoding: Encoding;
  /** Length of the byte order mark; 0 without one. */
  readonly markBytes: number;
}

const ENCODER = new TextEncoder();
const LINE_END = 10;
const RETURN = 13;
const PIECE_BYTES = 128 * 1024;
/** Number of bytes needed to detect the encoding. */
const MARK_BYTES_MAX = 4;
/**
 * Whitespace and zero-width characters. Editors, web pages and old systems leave them at the ends of a text.
 */
const INVISIBLE = "[\\s\\p{Cf}\\0\\x1a]";
const AT_START = new RegExp(`^${INVISIBLE}+`, "u");
/** Matches backward from `lastIndex` to avoid scanning the entire text. */
const AT_END = new RegExp(`(?<=(${INVISIBLE}*))`, "uy");
/** Zero-width spaces, direction marks, the byte order marks of concatenated files, and DOS's end-of-file mark. */
const STRAY = "[\\u200b\\u200e\\u200f\\u202a-\\u202e\\u2060\\ufeff\\0\\x1a]";
const ANY_STRAY = new RegExp(STRAY);
const STRAY_AT_LINE_ENDS = new RegExp(`(?<=^|\\n)${STRAY}+|(?<!${STRAY})${STRAY}+(?=\\n|$)`, "g");

/** Magic numbers of file types that are often mistaken for text. */
const NOT_TEXT: readonly (readonly [start: readonly number[], reason: string])[] = [
  [[0xff, 0xfe, 0, 0], "UTF-32; save the text as UTF-8"],
  [[0, 0, 0xfe, 0xff], "UTF-32; save the text as UTF-8"],
  [[0x1f, 0x8b], "compressed with gzip; unpack it with zcat"],
  [[0x50, 0x4b, 3, 4], "a ZIP archive or an office document; unpack it, or save the sheet as CSV"],
  [[0xd0, 0xcf, 0x11, 0xe0], "an office document; save the sheet as CSV"],
];

/**
 * Decodes the bytes of a file, a script or a request. Accepts UTF-8, and UTF-16 as some editors save it;
 * drops the byte order mark and zero-width characters at the ends of lines, and turns every line end into `\n`.
 * Throws a TextError for any other encoding.
 */
export function savedText(bytes: Uint8Array): string {
  return [...savedPieces(bytes)].join("");
}

/** Like `savedText`, but yields chunks of complete lines so that the caller can interleave other work. */
export function* savedPieces(saved: Uint8Array): Iterable<string> {
  const converter = new Utf8Converter();
  const bytes = joined(converter.push(saved), converter.end());
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    end = start + PIECE_BYTES;
    while (
      end < bytes.length &&
      bytes[end - 1] !== LINE_END &&
      (bytes[end - 1] !== RETURN || bytes[end] === LINE_END)
    )
      end++;
    const text = utf8Text(bytes.subarray(start, end), (at) => lineAt(bytes, start + at));
    yield withoutStrays(text.replaceAll(/\r\n?/g, "\n"));
  }
}

/**
 * Decodes one line that a Utf8Converter returned. `number` is its line number, for the TextError that this
 * throws when the line is not UTF-8.
 */
export function savedLine(bytes: Uint8Array, number: number): string {
  return withoutStrays(utf8Text(bytes, () => number));
}

/** Trims whitespace and invisible characters. */
export function withoutInvisibleEnds(text: string): string {
  const rest = text.trim().replace(AT_START, "");
  AT_END.lastIndex = rest.length;
  return rest.slice(0, rest.length - (AT_END.exec(rest)?.[1]?.length ?? 0));
}

function withoutStrays(text: string): string {
  return ANY_STRAY.test(text) ? text.replaceAll(STRAY_AT_LINE_ENDS, "") : text;
}

/** `lineOf` gives the line of a position, for the TextError. */
function utf8Text(bytes: Uint8Array, lineOf: (at: number) => number): string {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch (cause) {
    const at = firstForeign(bytes);
    const start = bytes.subarray(0, at).lastIndexOf(LINE_END) + 1;
    throw new TextError(foreignReason(bytes.subarray(start), at - start), { line: lineOf(at), cause });
  }
}

/** The first offset at which the bytes do not survive a lossy decode and re-encode. */
function firstForeign(bytes: Uint8Array): number {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  let at = 0;
  for (let start = 0; start < bytes.length; start += PIECE_BYTES) {
    const again = ENCODER.encode(
      decoder.decode(bytes.subarray(start, start + PIECE_BYTES), { stream: true }),
    );
    for (let index = 0; index < again.length; index++, at++) if (again[index] !== bytes[at]) return at;
  }
  return at;
}

function lineAt(bytes: Uint8Array, at: number): number {
  let line = 1;
  for (let index = 0; index < at; index++) if (bytes[index] === LINE_END) line++;
  return line;
}

/** Describes the byte at `at` by its value and the text before it. */
function foreignReason(line: Uint8Array, at: number): string {
  const byte = (line[at] ?? 0).toString(16).padStart(2, "0");
  const before = new TextDecoder().decode(line.subarray(0, at)).trimStart().slice(-20);
  const where = before === "" ? "" : ` after '${before}'`;
  return `not UTF-8: the byte 0x${byte}${where} is from a legacy code page; save the text as UTF-8`;
}

/** Converts streamed text to UTF-8 without a byte order mark. UTF-8 passes through unchecked. */
export class Utf8Converter {
  /** Initial bytes, buffered until the encoding can be detected. */
  #head: Uint8Array = EMPTY_BYTES;
  #convert: ((piece: Uint8Array, isLast: boolean) => Uint8Array) | undefined;

  /** Throws a TextError if the input is invalid in the detected encoding. */
  push(piece: Uint8Array): Uint8Array {
    if (this.#convert !== undefined) return this.#convert(piece, false);
    this.#head = joined(this.#head, piece);
    return this.#head.length < MARK_BYTES_MAX ? EMPTY_BYTES : this.#begin(false);
  }

  /** Call at the end of the input. Returns the remaining bytes. */
  end(): Uint8Array {
    return this.#convert === undefined ? this.#begin(true) : this.#convert(EMPTY_BYTES, true);
  }

  #begin(isLast: boolean): Uint8Array {
    const { encoding, markBytes } = markOf(this.#head);
    const rest = this.#head.subarray(markBytes);
    this.#head = EMPTY_BYTES;
    this.#convert = encoding === "utf-8" ? (piece) => piece : fromUtf16(encoding);
    return this.#convert(rest, isLast);
  }
}

function joined(left: Uint8Array, right: Uint8Array): Uint8Array {
  if (left.length === 0) return right;
  if (right.length === 0) return left;
  const both = new Uint8Array(left.length + right.length);
  both.set(left);
  both.set(right, left.length);
  return both;
}

/**
 * Reads the byte order mark. Without one, a zero byte in the first character means UTF-16, because no text
 * begins with a zero character.
 */
function markOf(head: Uint8Array): Marked {
  for (const [start, reason] of NOT_TEXT)
    if (start.every((byte, index) => byte === head[index])) throw new TextError(reason, { line: 1 });
  const [first, second, third] = head;
  if (first === 0xef && second === 0xbb && third === 0xbf) return { encoding: "utf-8", markBytes: 3 };
  if (first === 0xff && second === 0xfe) return { encoding: "utf-16le", markBytes: 2 };
  if (first === 0xfe && second === 0xff) return { encoding: "utf-16be", markBytes: 2 };
  if (first === 0 && second !== 0 && second !== undefined) return { encoding: "utf-16be", markBytes: 0 };
  if (first !== 0 && second === 0 && third !== 0) return { encoding: "utf-16le", markBytes: 0 };
  return { encoding: "utf-8", markBytes: 0 };
}

function fromUtf16(encoding: Exclude<Encoding, "utf-8">): (piece: Uint8Array, isLast: boolean) => Uint8Array {
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  return (piece, isLast) => {
    try {
      return ENCODER.encode(decoder.decode(piece, { stream: !isLast }));
    } catch (error) {
      throw new TextError("not valid UTF-16, although it starts as UTF-16; save the text as UTF-8", {
        line: 1,
        cause: error,
      });
    }
  };
}
