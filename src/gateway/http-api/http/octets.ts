import { isBase64 } from "../../../core/base/text/base64.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { badRequest } from "./http-error.ts";

const encoder = new TextEncoder();
const LONE_SURROGATE = /\p{Surrogate}/u;

/** Decodes base64 or base64url, padded or not. Throws a 400 that names `where`. */
export function base64Octets(text: string, where: string): Uint8Array {
  if (!isBase64(text, "lenient")) throw badRequest(`${where} is not valid base64`);
  return new Uint8Array(Buffer.from(text, "base64"));
}

/** Encodes a JSON string as UTF-8. Throws a 400 that names `where` when that is impossible. */
export function textOctets(text: string, where: string): Uint8Array {
  if (LONE_SURROGATE.test(text))
    throw badRequest(`${where} has an unpaired surrogate, which is not valid text; use ${where}_b64`);
  return encoder.encode(text);
}

/**
 * Percent-decodes text. Returns undefined if a `%` is not followed by two hexadecimal digits. `plus` determines how a
 * literal `+` is decoded.
 */
export function percentDecoded(text: string, plus: "+" | " "): Uint8Array | undefined {
  const bytes = new Uint8Array(text.length);
  let length = 0;
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    if (unit === 0x25) {
      const byte = 16 * hexDigit(text.charCodeAt(++index)) + hexDigit(text.charCodeAt(++index));
      if (Number.isNaN(byte)) return undefined;
      bytes[length++] = byte;
    } else {
      // Node maps each byte of the request line to one character.
      bytes[length++] = unit === 0x2b ? plus.charCodeAt(0) : unit;
    }
  }
  return bytes.subarray(0, length);
}

/** NaN for any other character. */
function hexDigit(unit: number): number {
  if (unit >= 0x30 && unit <= 0x39) return unit - 0x30;
  const lower = unit | 0x20;
  return lower >= 0x61 && lower <= 0x66 ? lower - 0x61 + 10 : Number.NaN;
}

/** Formats bytes for a message: as a JSON string, or in hexadecimal if they are not UTF-8. Long ones are truncated. */
export function showOctets(bytes: Uint8Array): string {
  const text = utf8Text(bytes);
  const shown = text === undefined ? bytes.toHex() : JSON.stringify(text);
  return shown.length <= 100 ? shown : `${shown.slice(0, 100)}...`;
}
