const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Decodes UTF-8, or returns undefined if the bytes are invalid. */
export function textOf(bytes: Uint8Array): string | undefined {
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

/** A word represents a byte that is not UTF-8 as the lone surrogate U+DC00 + byte. Source: PEP 383. */
const ESCAPED_BYTE = 0xdc00;
const ESCAPED = /([\udc80-\udcff]+)/u;

/** Converts a command-line argument to bytes: UTF-8, with surrogate escapes decoded to single bytes. */
export function bytesOfWord(word: string): Uint8Array {
  if (!ESCAPED.test(word)) return Buffer.from(word, "utf8");
  const parts = word.split(ESCAPED).map((part, index) => {
    if (index % 2 === 0) return Buffer.from(part, "utf8");
    return Buffer.from(Array.from({ length: part.length }, (_, at) => part.charCodeAt(at) - ESCAPED_BYTE));
  });
  return Buffer.concat(parts);
}

/** The word for one byte: an ASCII character or a surrogate escape. */
export function wordOfByte(byte: number): string {
  return String.fromCharCode(byte < 0x80 ? byte : ESCAPED_BYTE + byte);
}

/** Converts bytes to a command-line argument. */
export function wordOfBytes(bytes: Uint8Array): string {
  const text = textOf(bytes);
  if (text !== undefined) return text;
  let word = "";
  for (let at = 0; at < bytes.length; ) {
    const length = characterLength(bytes[at] ?? 0);
    const character = length > bytes.length - at ? undefined : textOf(bytes.subarray(at, at + length));
    word += character ?? wordOfByte(bytes[at] ?? 0);
    at += character === undefined ? 1 : length;
  }
  return word;
}

/** The length of the UTF-8 sequence that starts with `lead`. */
function characterLength(lead: number): number {
  if (lead < 0xc0) return 1;
  if (lead < 0xe0) return 2;
  return lead < 0xf0 ? 3 : 4;
}
