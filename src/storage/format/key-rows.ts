import { getU32, highHalf, joinHalves, LayoutError, putU32 } from "../../base/layout.ts";
import { newBytes } from "../../base/new-bytes.ts";
import type { KeyRecord } from "../../kv/key-record.ts";

/** The offsets in the body of a key's record. Making a FieldReader would cost more than reading all of them. */
const AT = { createRevision: 0, modRevision: 8, version: 16, leaseId: 24, length: 32, value: 36 } as const;

/** Encodes the body behind `start` zeros. */
export function encodeKeyRecord(record: KeyRecord, start = 0): Uint8Array {
  const bytes = newBytes(start + AT.value + record.value.length);
  putNumber(bytes, start + AT.createRevision, record.createRevision);
  putNumber(bytes, start + AT.modRevision, record.modRevision);
  putNumber(bytes, start + AT.version, record.version);
  putNumber(bytes, start + AT.leaseId, record.leaseId);
  putU32(bytes, start + AT.length, record.value.length);
  bytes.set(record.value, start + AT.value);
  return bytes;
}

/** Decodes the body at `start`. The value is a view. Throws LayoutError. */
export function decodeKeyRecord(bytes: Uint8Array, start = 0): KeyRecord {
  if (start + AT.value + getU32(bytes, start + AT.length) !== bytes.length)
    throw new LayoutError("a key's record has the wrong length");
  return {
    value: bytes.subarray(start + AT.value),
    createRevision: getNumber(bytes, start + AT.createRevision),
    modRevision: getNumber(bytes, start + AT.modRevision),
    version: getNumber(bytes, start + AT.version),
    leaseId: getNumber(bytes, start + AT.leaseId),
  };
}

function putNumber(bytes: Uint8Array, at: number, value: number): void {
  putU32(bytes, at, highHalf(value));
  putU32(bytes, at + 4, value);
}

function getNumber(bytes: Uint8Array, at: number): number {
  return joinHalves(getU32(bytes, at), getU32(bytes, at + 4), at);
}
