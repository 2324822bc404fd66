// A minimal DER parser for revocation lists. The ASN.1 library drops all entries of a list without `nextUpdate`, and
// takes seconds to parse a long list.

export const TAGS = { integer: 0x02, bits: 0x03, sequence: 0x30, set: 0x31, wide: 0x1e } as const;
const LONG_LENGTH = 0x80;

/** An element's place in a buffer: its tag is at `at`, and its content runs from `start` to `end`. */
export interface Element {
  readonly tag: number;
  readonly at: number;
  readonly start: number;
  readonly end: number;
}

/** Throws a RangeError if the element is truncated. */
export function elementAt(der: Buffer, at: number): Element {
  const first = der.readUInt8(at + 1);
  const start = at + 2 + Math.max(0, first - LONG_LENGTH);
  const end = start + (first < LONG_LENGTH ? first : der.readUIntBE(at + 2, first - LONG_LENGTH));
  if (end > der.length) throw new RangeError("an element is truncated");
  return { tag: der.readUInt8(at), at, start, end };
}

/** Returns an element's children, optionally filtered by `tag`. Throws like `elementAt`. */
export function partsOf(der: Buffer, { start, end }: Element, tag?: number): readonly Element[] {
  const parts: Element[] = [];
  for (let at = start; at < end;) {
    const part = elementAt(der, at);
    if (tag === undefined || part.tag === tag) parts.push(part);
    at = part.end;
  }
  return parts;
}
