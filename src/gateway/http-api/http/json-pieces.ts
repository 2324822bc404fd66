/** Serializing and encrypting a chunk of this size takes a few milliseconds. */
const PIECE_CHARACTERS = 256 * 1024;

/**
 * Yields the output of `JSON.stringify` in chunks, with a newline after the last. A response may list 100,000 changes, and
 * serializing a chunk blocks the event loop.
 */
export function* jsonPieces(value: object): Generator<string, void> {
  let piece = "";
  for (const part of partsOf(value)) {
    piece += part;
    if (piece.length < PIECE_CHARACTERS) continue;
    yield piece;
    piece = "";
  }
  yield `${piece}\n`;
}

/** Splits up arrays, and objects that contain arrays. */
function* partsOf(value: unknown): Iterable<string> {
  if (Array.isArray(value) && value.length > 0) {
    for (const [index, item] of value.entries()) {
      yield index === 0 ? "[" : ",";
      yield* partsOf(item ?? null);
    }
    yield "]";
  } else if (typeof value === "object" && value !== null && Object.values(value).some(Array.isArray)) {
    const members = Object.entries(value).filter(([, member]) => member !== undefined);
    for (const [index, [name, member]] of members.entries()) {
      yield `${index === 0 ? "{" : ","}${JSON.stringify(name)}:`;
      yield* partsOf(member);
    }
    yield "}";
  } else yield JSON.stringify(value);
}

/** JSON for one line of a stream. Unicode's other line breaks are escaped, because Python splits lines at them too. */
export function jsonLine(value: object): string {
  return JSON.stringify(value).replaceAll(
    /[\u0085\u2028\u2029]/g,
    (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
