import { concatBytes, toHex } from "../../core/base/bytes.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
/** Invisible and bidirectional control characters, and the Unicode replacement character. */
const UNREADABLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\ufffd]/u;
const LATIN1 = Array.from({ length: 256 }, (_, byte) => String.fromCharCode(byte));
const ESCAPES = LATIN1.map((character, byte) =>
  /[ -~]/.test(character) ? character.replace("\\", "\\\\") : `\\x${toHex(Uint8Array.of(byte))}`,
);

/** A value in human-readable, editable form. */
export interface ValueText {
  readonly text: string;
  /** Whether `text` was encoded by `escaped`. Otherwise backslashes are literal. */
  readonly isEscaped: boolean;
}

/** Encodes bytes as one line of printable text, using `\\` and `\xHH` as in `kvcli -k escaped`. */
export function escaped(bytes: Uint8Array): string {
  const text = decoder.decode(bytes);
  if (!UNREADABLE.test(text)) return text.replaceAll("\\", "\\\\");
  return spelled(bytes, ESCAPES);
}

/** The inverse of `escaped`. A backslash outside an escape sequence is literal. */
export function unescaped(text: string): Uint8Array {
  const parts = text.split(/\\(\\|x[0-9a-fA-F]{2})/).map((part, index) => {
    const isByte = index % 2 === 1 && part !== "\\";
    return isByte ? Uint8Array.of(Number.parseInt(part.slice(1), 16)) : encoder.encode(part);
  });
  return concatBytes(parts);
}

/** Keeps lines and tabs. A carriage return forces escapes, because a text area would drop it. */
export function valueText(bytes: Uint8Array, mustEscape = false): ValueText {
  const text = decoder.decode(bytes);
  if (!mustEscape && !UNREADABLE.test(text.replace(/[\n\t]/g, ""))) return { text, isEscaped: false };
  return {
    text: escaped(bytes).replace(/(\\\\)|\\x0a/g, (_, kept?: string) => kept ?? "\n"),
    isEscaped: true,
  };
}

export function valueBytes({ text, isEscaped }: ValueText): Uint8Array {
  return isEscaped ? unescaped(text) : encoder.encode(text);
}

/** A single-line preview of a value. It does not retain the full value in memory. */
export function excerpt(bytes: Uint8Array, bytesMax: number): string {
  let end = bytesMax;
  // Avoid splitting a UTF-8 character, which has up to three continuation bytes.
  while (end > bytesMax - 3 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return valueText(bytes.subarray(0, end)).text.replace(/\s+/g, " ") + (bytes.length > end ? "…" : "");
}

export function toBase64(bytes: Uint8Array): string {
  return btoa(spelled(bytes, LATIN1));
}

export function fromBase64(text: string): Uint8Array {
  const latin1 = atob(text);
  return new Uint8Array(latin1.length).map((_, index) => latin1.charCodeAt(index));
}

function spelled(bytes: Uint8Array, spellings: readonly string[]): string {
  const parts = new Array<string | undefined>(bytes.length);
  for (let index = 0; index < bytes.length; index++) parts[index] = spellings[bytes[index] ?? 0];
  return parts.join("");
}
