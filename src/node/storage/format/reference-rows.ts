import { LayoutError } from "../../../core/base/layout.ts";
import { EMPTY_ROW_BYTES } from "../../../core/kv/history/event-layout.ts";
import type { KeyHead } from "../../../core/kv/key-record.ts";
import type { ChangeLocation } from "../../../core/kv/memtable/packed-rows.ts";
import { decodeKeyRecord } from "../../../core/kv/row-bodies.ts";
import { RECORD_HEADER_BYTES, RECORD_TYPE, typeOf, unsealedRecord } from "./record.ts";
import { readChunk, readRevision } from "./schema.ts";

// A reference is six varints, because the more rows share a page, the fewer pages a flush dirties:
//   create revision, mod revision, version, revision of the change's row less the mod revision, its part, offset

/** The key metadata that a put needs, and the location of the change that holds the full record. */
export type Reference = KeyHead & ChangeLocation;

/** A varint stores seven bits per byte, least significant first. This is the continuation bit. */
const MORE = 0x80;

export function isReference(sealed: Uint8Array): boolean {
  const type = typeOf(sealed);
  return type === RECORD_TYPE.keyReference || type === RECORD_TYPE.largeKeyReference;
}

/** A record without its checksum. */
export function encodeReference(head: KeyHead, { revision, part, offset }: ChangeLocation): Uint8Array {
  const { createRevision, modRevision, version } = head;
  const body: number[] = [];
  for (let rest of [createRevision, modRevision, version, revision - modRevision, part, offset]) {
    for (; rest >= MORE; rest = Math.floor(rest / MORE)) body.push(MORE + (rest % MORE));
    body.push(rest);
  }
  return unsealedRecord(RECORD_TYPE.keyReference, body);
}

/** Throws LayoutError. */
export function decodeReference(sealed: Uint8Array): Reference {
  if (typeOf(sealed) === RECORD_TYPE.largeKeyReference) return decodeLargeReference(sealed);
  let at = RECORD_HEADER_BYTES;
  const next = (): number => {
    for (let value = 0, weight = 1; at < sealed.length; weight *= MORE) {
      const byte = sealed[at++] as number;
      value += (byte % MORE) * weight;
      if (byte < MORE) return value;
    }
    throw new LayoutError("a reference is truncated");
  };
  const createRevision = next();
  const modRevision = next();
  return {
    createRevision,
    modRevision,
    version: next(),
    revision: modRevision + next(),
    part: next(),
    offset: next(),
  };
}

/** Formats 15 to 17 wrote a key's record whose value is the key of a row with a single change. */
function decodeLargeReference(sealed: Uint8Array): Reference {
  const { value, createRevision, modRevision, version } = decodeKeyRecord(sealed, RECORD_HEADER_BYTES);
  const [revision, part] = [readRevision(value), readChunk(value)];
  return { createRevision, modRevision, version, revision, part, offset: EMPTY_ROW_BYTES };
}
