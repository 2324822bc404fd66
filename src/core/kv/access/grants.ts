import { compareBytes, copyBytes, prefixEnd } from "../../base/bytes.ts";
import { BYTES, listOf, oneOf, optional, type Shape, struct } from "../../base/shape.ts";
import { isSameInterval, type KeyInterval } from "../key-record.ts";
import { shownKey } from "../key-text.ts";
import { ACCESSES, isOneKey, type KeyAccess } from "./key-access.ts";

/** Permission to read or write the keys of an interval. As in etcd, the interval may be empty. */
export type Grant = KeyAccess;

/** The smallest possible key, because keys cannot be empty. */
export const FIRST_KEY = Uint8Array.of(0);

/** A grant outlives the message that it was decoded from. */
const BOUND: Shape<Uint8Array> = { write: BYTES.write, read: (reader) => copyBytes(reader.bytes()) };
export const INTERVAL_FIELDS = { start: BOUND, end: optional(BOUND) };
export const GRANT = struct<Grant>({ access: oneOf(ACCESSES), ...INTERVAL_FIELDS });
export const GRANTS = listOf(GRANT);

export function prefixGrant(access: Grant["access"], prefix: Uint8Array): Grant {
  return { access, start: prefix, end: prefixEnd(prefix) };
}

/** Sorted by start. Grants with the same start keep their order. */
export function sortedGrants(grants: readonly Grant[]): readonly Grant[] {
  return grants.toSorted((left, right) => compareBytes(left.start, right.start));
}

/** Whether the sorted grants, taken together, allow this access to every key of its interval. */
export function covers(grants: readonly Grant[], wanted: KeyAccess): boolean {
  if (wanted.access === "read-write")
    return covers(grants, { ...wanted, access: "read" }) && covers(grants, { ...wanted, access: "write" });
  let reached = wanted.start.length === 0 ? FIRST_KEY : wanted.start;
  for (const { access, start, end } of grants) {
    if (access !== wanted.access && access !== "read-write") continue;
    if (compareBytes(start, reached) > 0) return false;
    if (end === undefined) return true;
    if (compareBytes(end, reached) <= 0) continue;
    if (wanted.end !== undefined && compareBytes(end, wanted.end) >= 0) return true;
    reached = end;
  }
  return false;
}

function isPrefixInterval(interval: KeyInterval): boolean {
  return isSameInterval(interval, { start: interval.start, end: prefixEnd(interval.start) });
}

/** A human-readable description of the interval. */
export function intervalText(interval: KeyInterval): string {
  const { start, end } = interval;
  if (end === undefined)
    return compareBytes(start, FIRST_KEY) <= 0 ? "all keys" : `the keys from ${shownKey(start)} on`;
  if (isOneKey(interval)) return `the key ${shownKey(start)}`;
  if (isPrefixInterval(interval)) return `the prefix ${shownKey(start)}`;
  return `the keys from ${shownKey(start)} and below ${shownKey(end)}`;
}

export function grantText(grant: Grant): string {
  return `${grant.access} for ${intervalText(grant)}`;
}
