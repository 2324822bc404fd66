import { compareBytes, equalBytes } from "../../base/bytes.ts";
import type { Failure } from "../../base/errors.ts";
import { failure } from "../../base/errors.ts";
import { isWithin } from "../access/key-access.ts";
import type { KeyInterval } from "../key-record.ts";
import { shownKey } from "../key-text.ts";
import type { Scope } from "./shard.ts";
import { closingBrace, hasPrefix, shardOf, tagOf } from "./shard.ts";

/** Where an interval's keys are stored. */
export type Location =
  /** None of the keys is under a sharded prefix. */
  | { readonly kind: "home" }
  /** All keys have the same tag. */
  | { readonly kind: "tag"; readonly prefix: Uint8Array; readonly shard: number }
  /** The keys may have any tag under this prefix, or be outside it. */
  | { readonly kind: "spread"; readonly prefix: Uint8Array };

type Prefixes = readonly Pick<Scope, "prefix">[];

const HOME: Location = { kind: "home" };

export function locate(prefixes: Prefixes, interval: KeyInterval): Location {
  const prefix = prefixes.find((one) => overlapsPrefix(interval, one.prefix))?.prefix;
  if (prefix === undefined) return HOME;
  if (!hasOneTag(interval, prefix)) return { kind: "spread", prefix };
  return { kind: "tag", prefix, shard: shardOf(interval.start, prefix) };
}

/**
 * Returns the keys' common location, or a `cross_shard` error. Keys with different tags are rejected even if they are
 * currently in one group, because a later move could separate them and break the caller.
 */
export function locateTogether(prefixes: Prefixes, intervals: readonly KeyInterval[]): Location | Failure {
  const [first] = intervals;
  if (first === undefined) return HOME;
  const location = locate(prefixes, first);
  for (const interval of intervals) {
    const other = interval === first ? location : locate(prefixes, interval);
    if (other.kind === "spread")
      return crossShard(
        `the range from ${shownKey(interval.start)} spans several tags (only braces fix the tag of a range)`,
        other.prefix,
      );
    const sharded = location.kind === "home" ? other : location;
    if (interval === first || sharded.kind === "home") continue;
    const { prefix } = sharded;
    const isTogether =
      hasPrefix(first.start, prefix) &&
      hasPrefix(interval.start, prefix) &&
      equalBytes(tagOf(first.start, prefix), tagOf(interval.start, prefix));
    if (!isTogether)
      return crossShard(
        `${shownKey(first.start)} and ${shownKey(interval.start)} do not share a tag`,
        prefix,
      );
  }
  return location;
}

export function crossShard(what: string, prefix: Uint8Array): Failure {
  const rule =
    "all keys of a request need the same tag, which is the text in the first {} after the prefix, or else the first path segment after it";
  return failure("cross_shard", "not_applied", `${what}, and ${shownKey(prefix)} is sharded: ${rule}`);
}

/** Whether the interval overlaps this prefix. */
export function overlapsPrefix({ start, end }: KeyInterval, prefix: Uint8Array): boolean {
  if (hasPrefix(start, prefix)) return true;
  return compareBytes(start, prefix) < 0 && (end === undefined || compareBytes(prefix, end) < 0);
}

/** Only braces can pin the tag for an entire range: `users/42/{7}` has the tag 7. */
function hasOneTag(interval: KeyInterval, prefix: Uint8Array): boolean {
  const { start, end } = interval;
  if (!hasPrefix(start, prefix)) return false;
  const isOneKey = end?.length === start.length + 1 && end.at(-1) === 0 && hasPrefix(end, start);
  if (isOneKey) return true;
  const close = closingBrace(start, prefix);
  return close >= 0 && isWithin(start.subarray(0, close + 1), interval);
}
