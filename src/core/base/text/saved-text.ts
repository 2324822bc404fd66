/** The encodings that a byte order mark declares. Windows PowerShell writes UTF-16 by default. */
const MARKED: Readonly<Record<string, string>> = { "255,254": "utf-16le", "254,255": "utf-16be" };

/** The length of the head that `decoderFor` needs. */
export const MARK_BYTES = 2;

/** Continues a sentence that ends in `is`. */
export const NOT_TEXT = "not UTF-8 text: save it as UTF-8";

/**
 * A decoder for the file or request that begins with `head`: UTF-8, unless a byte order mark says otherwise. It drops the
 * mark. If `fatal`, it throws a TypeError for invalid text.
 */
export function decoderFor(head: Uint8Array, { fatal } = { fatal: true }): InstanceType<typeof TextDecoder> {
  return new TextDecoder(MARKED[head.subarray(0, MARK_BYTES).join()] ?? "utf-8", { fatal });
}

/** Like `decodedText`, and turns every line ending into `\n`. */
export function savedText(bytes: Uint8Array): string | undefined {
  return decodedText(bytes)?.replaceAll(/\r\n?/g, "\n");
}

/** Decodes a file or a request. Undefined if the text is invalid. */
export function decodedText(bytes: Uint8Array): string | undefined {
  try {
    return decoderFor(bytes).decode(bytes);
  } catch {
    return undefined;
  }
}
