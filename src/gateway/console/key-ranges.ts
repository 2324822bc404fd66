import { compareBytes, EMPTY_BYTES, equalBytes, fromHex, prefixEnd } from "../../core/base/bytes.ts";
import { keyLabel } from "./bytes-text.ts";
import { ApiError, refusal } from "./problem.ts";
import type { RangeReport } from "./reports.ts";

/** `end` is exclusive, and undefined if the range has none. */
export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
}

export const ALL_KEYS: readonly KeyRange[] = [below(EMPTY_BYTES)];

export function below(prefix: Uint8Array): KeyRange {
  return { start: prefix, end: prefixEnd(prefix) };
}

export function only(key: Uint8Array): KeyRange {
  return { start: key, end: Uint8Array.of(...key, 0) };
}

/** The same keys, in ascending ranges that neither overlap nor touch. */
export function rangesOf(reported: readonly RangeReport[]): readonly KeyRange[] {
  const ranges: KeyRange[] = [];
  for (const { startHex, endHex } of reported) {
    // An etcd role for all keys begins with the smallest one.
    const start = (startHex === "00" && endHex === undefined ? undefined : fromHex(startHex)) ?? EMPTY_BYTES;
    const end = endHex === undefined ? undefined : fromHex(endHex);
    const last = ranges.at(-1);
    if (last === undefined || (last.end !== undefined && isBefore(last.end, start)))
      ranges.push({ start, end });
    else if (last.end !== undefined && isBefore(last.end, end))
      ranges[ranges.length - 1] = { start: last.start, end };
  }
  return ranges;
}

/** The parts of the ranges that lie within `outer`. */
export function partsWithin(ranges: readonly KeyRange[], outer: KeyRange): readonly KeyRange[] {
  return ranges
    .map(({ start, end }) => ({
      start: isBefore(start, outer.start) ? outer.start : start,
      end: end !== undefined && isBefore(end, outer.end) ? end : outer.end,
    }))
    .filter(({ start, end }) => isBefore(start, end));
}

/** Whether every key of `wanted` is in the ranges. */
export function covers(ranges: readonly KeyRange[], wanted: KeyRange): boolean {
  return partsWithin(ranges, wanted).some((part) => isSame(part, wanted));
}

export function coversAll(ranges: readonly KeyRange[]): boolean {
  return covers(ranges, below(EMPTY_BYTES));
}

/** Throws unless the ranges cover `wanted`. Unlike the node's refusal, it names the keys that are allowed. */
export function demand(access: "read" | "write", ranges: readonly KeyRange[], wanted: KeyRange): void {
  if (covers(ranges, wanted)) return;
  const allowed = ranges.length === 0 ? "no keys" : `only ${rangesText(ranges)}`;
  throw new ApiError({ ...refusal(`your token may ${access} ${allowed}`).problem, code: "forbidden" });
}

/** `the keys below app/ and the key motd`. */
export function rangesText(ranges: readonly KeyRange[]): string {
  const texts = ranges.map((range) => {
    const { start, end } = range;
    if (isSame(range, only(start))) return `the key ${keyLabel(start)}`;
    if (isSame(range, below(start))) return `the keys below ${keyLabel(start)}`;
    return `the keys from ${keyLabel(start)} ${end === undefined ? "on" : `up to ${keyLabel(end)}`}`;
  });
  return new Intl.ListFormat("en").format(texts);
}

/** The prefixes among the ranges. An etcd role may also grant single keys and other ranges. */
export function prefixesOf(ranges: readonly KeyRange[]): readonly Uint8Array[] {
  return ranges.filter((range) => isSame(range, below(range.start))).map(({ start }) => start);
}

export function isBefore(key: Uint8Array, end: Uint8Array | undefined): boolean {
  return end === undefined || compareBytes(key, end) < 0;
}

function isSame(left: KeyRange, right: KeyRange): boolean {
  return equalBytes(left.start, right.start) && equalBytes(left.end ?? EMPTY_BYTES, right.end ?? EMPTY_BYTES);
}
