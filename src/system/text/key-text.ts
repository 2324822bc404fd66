import { fromHex } from "../../core/base/bytes.ts";
import { usageError } from "../../core/base/program-error.ts";
import { isBase64 } from "../../core/base/text/base64.ts";
import { unescapedBytes } from "../../core/base/text/escaped-text.ts";
import { utf8Text } from "../../core/base/text/utf8.ts";

/** Key input encodings: literal text, `\xHH` escapes, hexadecimal or base64. */
export const KEY_ENCODINGS = ["utf8", "escaped", "hex", "base64"] as const;
export type KeyEncoding = (typeof KEY_ENCODINGS)[number];

/** Decodes a key argument. Throws a usage error if it is invalid in the given encoding. */
export function parseKey(text: string, encoding: KeyEncoding): Uint8Array {
  switch (encoding) {
    case "utf8":
      refuseReplaced(text, "enter its bytes as \\xHH with -k escaped");
      return unescapedBytes(text);
    case "escaped":
      refuseReplaced(text, "enter its bytes as \\xHH");
      return unescapeText(text);
    case "hex": {
      const bytes = fromHex(text);
      if (bytes === undefined) throw usageError(`'${text}' is not an even number of hexadecimal digits`);
      return bytes;
    }
    case "base64": {
      if (!isBase64(text, "lenient")) throw usageError(`'${text}' is not valid base64`);
      return Buffer.from(text, "base64");
    }
  }
}

/**
 * Rejects text that contains U+FFFD. Node substitutes it for invalid UTF-8 in arguments, so the original bytes are
 * lost. `advice` says what to do instead.
 */
export function refuseReplaced(text: string, advice: string): void {
  if (text.includes("\ufffd")) throw usageError(`'${text}' is not UTF-8, or contains U+FFFD; ${advice}`);
}

function unescapeText(text: string): Uint8Array {
  const parts: Uint8Array[] = [];
  const pattern = /\\x([0-9a-fA-F]{2})|\\(.)|([^\\]+)|(\\)/gsu;
  for (const match of text.matchAll(pattern)) {
    if (match[1] !== undefined) parts.push(Buffer.from(match[1], "hex"));
    else if (match[3] !== undefined) parts.push(unescapedBytes(match[3]));
    else parts.push(Buffer.from(simpleEscape(match[2], text)));
  }
  return Buffer.concat(parts);
}

function simpleEscape(letter: string | undefined, text: string): string {
  if (letter === "\\") return "\\";
  if (letter === "n") return "\n";
  if (letter === "t") return "\t";
  if (letter === "r") return "\r";
  throw usageError(`'${text}': a backslash must be followed by xHH, n, r, t or another backslash`);
}

/** Formats a key on one line with unprintable bytes escaped. The `escaped` encoding reads it back. */
export function showKey(bytes: Uint8Array): string {
  const text = utf8Text(bytes);
  const isPrintable = text !== undefined && !/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\\]/u.test(text);
  if (isPrintable) return text;
  let shown = "";
  for (const byte of bytes) {
    if (byte === 0x5c) shown += "\\\\";
    else if (byte >= 0x20 && byte < 0x7f) shown += String.fromCharCode(byte);
    else shown += `\\x${byte.toString(16).padStart(2, "0")}`;
  }
  return shown;
}

/** Escapes control and invisible characters, except for tabs and line endings. For messages that quote user input. */
export function printable(text: string): string {
  return text.replaceAll(/(?![\t\n])[\p{Cc}\p{Bidi_Control}\u200b\u2060\ufeff]/gu, (sign) =>
    showKey(Buffer.from(sign)),
  );
}

/** `{name: text}` for valid UTF-8, otherwise `{name_b64: base64}`. */
export function jsonBytes(name: string, bytes: Uint8Array): Readonly<Record<string, string>> {
  const text = utf8Text(bytes);
  return text === undefined ? { [`${name}_b64`]: bytes.toBase64() } : { [name]: text };
}
