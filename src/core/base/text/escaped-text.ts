// Go's strings may hold any bytes, and etcd clients send passwords in their own code page. So a byte that is not UTF-8
// becomes a lone surrogate from U+DC80 on, which no valid text has (PEP 383).

const ESCAPE = 0xdc00;
const ESCAPED = /^[\0-\x7f\udc80-\udcff]*$/u;
const STRICT = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Decodes UTF-8. Invalid bytes become lone surrogates, which `unescapedBytes` converts back. */
export function escapedText(bytes: Uint8Array): string {
  try {
    return STRICT.decode(bytes);
  } catch {
    return Array.from(bytes, (byte) => String.fromCharCode(byte < 0x80 ? byte : ESCAPE + byte)).join("");
  }
}

export function unescapedBytes(text: string): Uint8Array {
  return ESCAPED.test(text)
    ? Uint8Array.from(text, (one) => one.charCodeAt(0))
    : new TextEncoder().encode(text);
}
