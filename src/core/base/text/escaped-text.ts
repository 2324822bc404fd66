// Command-line words and Go's strings may hold any bytes. So a byte that is not UTF-8 becomes a lone surrogate from
// U+DC80 on, which no valid text has (PEP 383).

import { utf8Text } from "./utf8.ts";

const ESCAPE = 0xdc00;
const ESCAPED = /[\udc80-\udcff]/u;
/** A valid sequence of several bytes (RFC 3629, section 4), in a text that has one character for each byte. */
const SEQUENCE = new RegExp(
  /(?!\xe0[\x80-\x9f]|\xed[\xa0-\xbf]|\xf0[\x80-\x8f]|\xf4[\x90-\xbf])/.source +
    /(?:[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3})/.source,
  "g",
);
const encoder = new TextEncoder();

/** Decodes UTF-8. Invalid bytes become lone surrogates, which `unescapedBytes` converts back. */
export function escapedText(bytes: Uint8Array): string {
  const text = utf8Text(bytes);
  if (text !== undefined) return text;
  const characters = Array.from(bytes, escapedByte);
  const latin1 = Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  for (const { index, 0: sequence } of latin1.matchAll(SEQUENCE)) {
    const end = index + sequence.length;
    characters.fill("", index, end)[index] = utf8Text(bytes.subarray(index, end)) ?? "";
  }
  return characters.join("");
}

/** An ASCII character, or the escape for any other byte. */
export function escapedByte(byte: number): string {
  return String.fromCharCode(byte < 0x80 ? byte : ESCAPE + byte);
}

/** Encodes text as UTF-8, and each escape as its byte. */
export function unescapedBytes(text: string): Uint8Array {
  if (!ESCAPED.test(text)) return encoder.encode(text);
  const bytes: number[] = [];
  for (const character of text) {
    const code = character.charCodeAt(0);
    if (code < 0x80 || ESCAPED.test(character)) bytes.push(code & 0xff);
    else bytes.push(...encoder.encode(character));
  }
  return Uint8Array.from(bytes);
}
