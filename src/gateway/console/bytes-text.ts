import { concatBytes, equalBytes } from "../../core/base/bytes.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
/** The joiners, direction marks and tags that emoji and scripts such as Persian are written with. */
const SPELLING = String.raw`[\u0600-\u0605\u061c\u06dd\u200c-\u200f\u{e0020}-\u{e007f}]`;
/** Control characters, the replacement character, and invisible characters that do not spell a neighbor. */
const UNREADABLE = new RegExp(
  String.raw`[\p{Cc}\p{Zl}\p{Zp}\ufffd]|(?!${SPELLING})\p{Cf}|(?<!\P{ASCII})\p{Cf}(?!\P{ASCII})`,
  "gu",
);
const LATIN1 = Array.from({ length: 256 }, (_, byte) => String.fromCharCode(byte));
const HEX = LATIN1.map((_, byte) => `\\x${Uint8Array.of(byte).toHex()}`);
const ESCAPES = LATIN1.map((character, byte) =>
  /[ -~]/.test(character) ? character.replace("\\", "\\\\") : HEX[byte],
);

/** A key or a value in human-readable form. */
export interface ValueText {
  readonly text: string;
  /** Whether `\xHH` stands for a byte. Otherwise backslashes are literal. */
  readonly isEscaped: boolean;
}

/** Encodes bytes as one line of printable text, using `\\` and `\xHH` as in `kvcli -k escaped`. */
export function escaped(bytes: Uint8Array): string {
  return utf8Of(bytes)?.replaceAll("\\", "\\\\").replace(UNREADABLE, hexOf) ?? spelled(bytes, ESCAPES);
}

/** The inverse of `escaped`. A backslash outside an escape sequence is literal. */
export function unescaped(text: string): Uint8Array {
  return decoded(text.split(/\\(\\|x[0-9a-fA-F]{2})/));
}

/** Keeps lines, and also tabs unless it has to escape. */
export function valueText(bytes: Uint8Array, mustEscape = false): ValueText {
  const text = decoder.decode(bytes);
  if (!mustEscape && text.replace(/[\n\t]/g, " ").search(UNREADABLE) === -1)
    return { text, isEscaped: false };
  return {
    text: escaped(bytes).replace(/(\\\\)|\\x0a/g, (_, kept?: string) => kept ?? "\n"),
    isEscaped: true,
  };
}

/** A key as it would be typed. It is escaped only if it is not printable. */
export function keyText(bytes: Uint8Array): ValueText {
  const text = decoder.decode(bytes);
  const isEscaped = text.search(UNREADABLE) !== -1;
  return { text: isEscaped ? escaped(bytes) : text, isEscaped };
}

/** The inverse of `keyText`. */
export function keyBytes({ text, isEscaped }: ValueText): Uint8Array {
  return isEscaped ? unescaped(text) : encoder.encode(text);
}

/** A key for display. Use `escaped` where two keys must never have the same text. */
export function keyLabel(bytes: Uint8Array): string {
  return keyText(bytes).text;
}

/** A value for a text area. It is escaped only if it is not UTF-8, and then its only escape is `\xHH`. */
export function editableText(bytes: Uint8Array): ValueText {
  const text = utf8Of(bytes);
  if (text !== undefined) return { text, isEscaped: false };
  const literal = spelled(bytes, LATIN1).replace(/\\(?=x[0-9a-fA-F]{2})/g, hexOf);
  return { text: literal.replace(/[^\n\t -~]/g, (byte) => HEX[byte.charCodeAt(0)] ?? ""), isEscaped: true };
}

/** The inverse of `editableText`. */
export function valueBytes({ text, isEscaped }: ValueText): Uint8Array {
  return isEscaped ? decoded(text.split(/\\(x[0-9a-fA-F]{2})/)) : encoder.encode(text);
}

/** Whether a key contains the text, as it is stored or as it is shown, in any case. */
export function contains(key: Uint8Array, text: string): boolean {
  return [decoder.decode(key), keyLabel(key)].some((form) => form.toLowerCase().includes(text.toLowerCase()));
}

/** A single-line preview of a value. It does not retain the full value in memory. */
export function excerpt(bytes: Uint8Array, bytesMax: number): string {
  let end = bytesMax;
  // Avoid splitting a UTF-8 character, which has up to three continuation bytes.
  while (end > bytesMax - 3 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return valueText(bytes.subarray(0, end)).text.replace(/\s+/g, " ") + (bytes.length > end ? "…" : "");
}

/** Undefined if the bytes are not UTF-8. */
function utf8Of(bytes: Uint8Array): string | undefined {
  const text = decoder.decode(bytes);
  return !text.includes("\ufffd") || equalBytes(encoder.encode(text), bytes) ? text : undefined;
}

function hexOf(character: string): string {
  return spelled(encoder.encode(character), HEX);
}

/** Every second part is an escape without its backslash. */
function decoded(parts: readonly string[]): Uint8Array {
  const pieces = parts.map((part, index) => {
    const isByte = index % 2 === 1 && part !== "\\";
    return isByte ? Uint8Array.of(Number.parseInt(part.slice(1), 16)) : encoder.encode(part);
  });
  return concatBytes(pieces);
}

function spelled(bytes: Uint8Array, spellings: readonly (string | undefined)[]): string {
  const parts = new Array<string | undefined>(bytes.length);
  for (let index = 0; index < bytes.length; index++) parts[index] = spellings[bytes[index] ?? 0];
  return parts.join("");
}
