import { compareBytes, EMPTY_BYTES, equalBytes, fromHex, prefixEnd } from "../../core/base/bytes.ts";
import type { SessionReport } from "./reports.ts";

/** `end` is exclusive, and undefined if the range has none. */
export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
}

export const ALL_KEYS: readonly KeyRange[] = [{ start: EMPTY_BYTES, end: undefined }];

/** The ranges that the viewer may read, in ascending order and without overlaps. */
export function readableRanges({ readable }: Pick<SessionReport, "readable">): readonly KeyRange[] {
  const ranges: KeyRange[] = [];
  for (const { startHex, endHex } of readable) {
    const start = fromHex(startHex) ?? EMPTY_BYTES;
    const end = endHex === undefined ? undefined : fromHex(endHex);
    const last = ranges.at(-1);
    if (last === undefined || !isBefore(start, last.end)) ranges.push({ start, end });
    else if (last.end !== undefined && isBefore(last.end, end))
      ranges[ranges.length - 1] = { start: last.start, end };
  }
  return ranges;
}

/** The parts of the ranges whose keys start with the prefix. */
export function partsBelow(ranges: readonly KeyRange[], prefix: Uint8Array): readonly KeyRange[] {
  const bound = prefixEnd(prefix);
  return ranges
    .map(({ start, end }) => ({
      start: isBefore(start, prefix) ? prefix : start,
      end: end !== undefined && isBefore(end, bound) ? end : bound,
    }))
    .filter(({ start, end }) => isBefore(start, end));
}

/** The prefixes among the ranges. An etcd role may also grant single keys and other ranges. */
export function prefixesOf(ranges: readonly KeyRange[]): readonly Uint8Array[] {
  return ranges
    .filter(({ start, end }) => equalBytes(end ?? EMPTY_BYTES, prefixEnd(start) ?? EMPTY_BYTES))
    .map(({ start }) => start);
}

export function isBefore(key: Uint8Array, end: Uint8Array | undefined): boolean {
  return end === undefined || compareBytes(key, end) < 0;
}
