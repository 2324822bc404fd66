import { RANGE_READ_BYTES_MAX } from "../../base/limits.ts";
import type { Draft, FoundKey } from "../draft.ts";
import type { KeyInterval } from "../key-record.ts";
import type { Pausable } from "../pausable.ts";

export interface RangeKeys {
  /** In key order. */
  readonly keys: readonly FoundKey[];
  /** Whether the scan completed, or which limit stopped it. */
  readonly end: "all" | "keys" | "bytes";
}

/** The first `keysMax` keys of a range, or fewer if their values exceed the read limit for one slot. */
export function* rangeKeys(draft: Draft, interval: KeyInterval, keysMax: number): Pausable<RangeKeys> {
  const keys: FoundKey[] = [];
  let bytes = 0;
  for (const item of draft.scan(interval)) {
    if (item === undefined) {
      yield;
      continue;
    }
    const [key, record] = item;
    if (keys.length === keysMax) return { keys, end: "keys" };
    bytes += record.value.length;
    // The first key is always taken, so that every step makes progress.
    if (bytes > RANGE_READ_BYTES_MAX && keys.length > 0) return { keys, end: "bytes" };
    keys.push({ key, modRevision: record.modRevision });
  }
  return { keys, end: "all" };
}
