import { copyBytes } from "../base/bytes.ts";
import {
  FieldReader,
  FieldWriter,
  getU32,
  highHalf,
  joinHalves,
  LayoutError,
  putU32,
} from "../base/layout.ts";
import { newBytes } from "../base/new-bytes.ts";
import { TEXT } from "../base/shape.ts";
import { EXTENSION, extended, extensionOf, type Principal, ROLES } from "./access/principal.ts";
import type { KeyRecord } from "./key-record.ts";
import { joinLeaseId, LEASE_IDS, wideIdOf } from "./lease-id.ts";
import type { Expiry, Lease } from "./state.ts";

// Record encodings for keys, leases, expiries, tombstones and principals. Decoders throw LayoutError.

/** Indexes are part of the data format: append only. */
const EXPIRY_KINDS: readonly Expiry["kind"][] = ["ttl", "lease"];

/** Field offsets in a key record. Allocating a FieldReader would cost more than reading the fields. */
const AT = { createRevision: 0, modRevision: 8, version: 16, leaseId: 24, length: 32, value: 36 } as const;

/** Encodes the body after `start` zeros. */
export function encodeKeyRecord(record: KeyRecord, start = 0): Uint8Array {
  const bytes = newBytes(start + AT.value + record.value.length);
  putNumber(bytes, start + AT.createRevision, record.createRevision);
  putNumber(bytes, start + AT.modRevision, record.modRevision);
  putNumber(bytes, start + AT.version, record.version);
  if (record.leaseId === 0) putNumber(bytes, start + AT.leaseId, 0);
  else LEASE_IDS.write(new FieldWriter(bytes, start + AT.leaseId), record);
  putU32(bytes, start + AT.length, record.value.length);
  bytes.set(record.value, start + AT.value);
  return bytes;
}

/** Decodes the body at `start`. The value is a view. */
export function decodeKeyRecord(bytes: Uint8Array, start = 0): KeyRecord {
  if (start + AT.value + getU32(bytes, start + AT.length) !== bytes.length)
    throw new LayoutError("a key's record has the wrong length");
  return {
    value: bytes.subarray(start + AT.value),
    createRevision: getNumber(bytes, start + AT.createRevision),
    modRevision: getNumber(bytes, start + AT.modRevision),
    version: getNumber(bytes, start + AT.version),
    ...joinLeaseId(getU32(bytes, start + AT.leaseId), getU32(bytes, start + AT.leaseId + 4)),
  };
}

function putNumber(bytes: Uint8Array, at: number, value: number): void {
  putU32(bytes, at, highHalf(value));
  putU32(bytes, at + 4, value);
}

function getNumber(bytes: Uint8Array, at: number): number {
  return joinHalves(getU32(bytes, at), getU32(bytes, at + 4), at);
}

export function encodeLease({ ttlMs, expiresMs, owner, wideLeaseId }: Lease): Uint8Array {
  const writer = new FieldWriter(20)
    .safeInteger(ttlMs)
    .double(expiresMs)
    .text(owner ?? "");
  if (wideLeaseId !== undefined) writer.i64(BigInt(wideLeaseId));
  return writer.finish();
}

export function decodeLease(body: Uint8Array): Lease {
  const reader = new FieldReader(body);
  const lease = { ttlMs: reader.safeInteger(), expiresMs: reader.double() };
  const owner = reader.text();
  const wide = reader.isAtEnd ? undefined : wideIdOf(LEASE_IDS.read(reader));
  reader.finish();
  return { ...lease, ...(owner !== "" && { owner }), ...wide };
}

export function encodeExpiry(expiry: Expiry): Uint8Array {
  const number = expiry.kind === "ttl" ? expiry.expiresMs : expiry.leaseId;
  return new FieldWriter(9).u8(EXPIRY_KINDS.indexOf(expiry.kind)).double(number).finish();
}

export function decodeExpiry(body: Uint8Array): Expiry {
  const reader = new FieldReader(body);
  const kind = reader.choice(EXPIRY_KINDS);
  const number = reader.double();
  reader.finish();
  return kind === "ttl" ? { kind, expiresMs: number } : { kind, leaseId: number };
}

/** Encodes a single number, such as a tombstone's revision or a node's start count. */
export function encodeCount(count: number): Uint8Array {
  return new FieldWriter(8).safeInteger(count).finish();
}

export function decodeCount(body: Uint8Array): number {
  const reader = new FieldReader(body);
  const count = reader.safeInteger();
  reader.finish();
  return count;
}

/** Flags that indicate which optional fields a principal record contains. */
const [HAS_FORMER, HAS_EXTENSION, HAS_CREATOR, HAS_EXPIRY] = [1, 2, 4, 8];

/** Encodes a principal record. The role is stored as its index in ROLES. */
export function encodePrincipal(principal: Principal): Uint8Array {
  const { role, prefix, verifier, former, serial, creator, expires } = principal;
  const extension = extensionOf(principal);
  const writer = new FieldWriter().u8(ROLES.indexOf(role)).bytes(prefix).bytes(verifier);
  writer.u8(
    (former ? HAS_FORMER : 0) |
      (extension ? HAS_EXTENSION : 0) |
      (creator ? HAS_CREATOR : 0) |
      (expires ? HAS_EXPIRY : 0),
  );
  if (former !== undefined) writer.bytes(former.verifier).double(former.untilMs);
  if (extension !== undefined) EXTENSION.write(writer, extension);
  if (creator) TEXT.write(writer, creator);
  if (expires !== undefined) writer.double(expires.timeMs).double(expires.wallMs);
  if (serial !== undefined) writer.double(serial);
  return writer.finish();
}

/** The arrays are copies. */
export function decodePrincipal(body: Uint8Array): Principal {
  const reader = new FieldReader(body);
  const role = reader.choice(ROLES);
  const [prefix, verifier] = [copyBytes(reader.bytes()), copyBytes(reader.bytes())];
  const parts = reader.u8();
  const former =
    parts & HAS_FORMER ? { verifier: copyBytes(reader.bytes()), untilMs: reader.double() } : undefined;
  const extension = parts & HAS_EXTENSION ? EXTENSION.read(reader) : {};
  const optional = {
    ...((parts & HAS_CREATOR) !== 0 && { creator: TEXT.read(reader) }),
    ...((parts & HAS_EXPIRY) !== 0 && { expires: { timeMs: reader.double(), wallMs: reader.double() } }),
    ...(!reader.isAtEnd && { serial: reader.double() }),
  };
  reader.finish();
  return extended({ role, prefix, verifier, former, ...optional }, extension);
}
