import { compareBytes, equalBytes } from "../base/bytes.ts";
import type { LeaseIds } from "./lease-id.ts";

/** A key's current state. Revisions start at 1. */
export interface KeyRecord extends LeaseIds {
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  /** Starts at 1 and increments with each put. A delete resets it. */
  readonly version: number;
}

/** The record fields needed by the next put to the key. */
export type KeyHead = Pick<KeyRecord, "createRevision" | "modRevision" | "version">;

/** A head returned by a listing. Includes the value if it is stored inline. */
export type ListedHead = KeyHead & Partial<Pick<KeyRecord, "value">>;

/** The keys in [start, end). An undefined `end` means no upper bound. */
export interface KeyInterval {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
}

export function isSameInterval(left: KeyInterval, right: KeyInterval): boolean {
  if (!equalBytes(left.start, right.start)) return false;
  return left.end && right.end ? equalBytes(left.end, right.end) : left.end === right.end;
}

export function isInInterval(key: Uint8Array, { start, end }: KeyInterval): boolean {
  return compareBytes(start, key) <= 0 && (end === undefined || compareBytes(key, end) < 0);
}
