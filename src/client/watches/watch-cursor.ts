import { compareBytes, EMPTY_BYTES, equalBytes, fromHex, toHex } from "../../core/base/bytes.ts";
import type { KvdError } from "../../core/base/errors.ts";
import { PREFIX_BYTES_MAX } from "../../core/base/limits.ts";
import { isWithin } from "../../core/kv/access/key-access.ts";
import { invalidRangeReason } from "../../core/kv/arguments/invalid-reasons.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import type { ShardSet } from "../../core/kv/shards/shard.ts";
import { ALL_SHARDS, SHARD_COUNT, shardBit, shardsIn } from "../../core/kv/shards/shard.ts";
import { misuse } from "../arguments/misuse.ts";
import type { Mark, WatchPosition } from "./watch-position.ts";

/**
 * A cursor is safe in URLs, headers and shells. It consists of `c` followed by `_`-separated sections. A section is
 * START.PREFIX in hexadecimal, and then .COUNT-REVISION for each run of shards, in base 36. An event stream may append `~` and its own position.
 */
const SECTION = /^((?:[0-9a-f]{2})*)\.((?:[0-9a-f]{2})*)((?:\.[0-9a-z]{1,2}-[0-9a-z]{1,11})+)$/;

/** Formats a cursor. The watch must have started in all groups. */
export function formatCursor(position: WatchPosition): string {
  const sections = new Map<string, number[]>();
  for (const { start, scope, from } of position.toSorted((left, right) =>
    compareBytes(left.start, right.start),
  )) {
    const name = `${toHex(start)}.${toHex(scope?.prefix ?? EMPTY_BYTES)}`;
    const revisions = sections.get(name);
    if (revisions === undefined) sections.set(name, new Array<number>(SHARD_COUNT).fill(from));
    else for (const shard of shardsIn(scope?.shards ?? 0n)) revisions[shard] = from;
  }
  return `c${[...sections].map(([name, revisions]) => name + runsText(revisions)).join("_")}`;
}

/** Throws `bad_request` unless the text is a valid watch cursor for this interval. */
export function parseCursor(text: string, interval: KeyInterval): WatchPosition {
  const marks: Mark[] = [];
  let { end } = interval;
  for (const section of text.slice(1).replace(/~.*/, "").split("_").reverse()) {
    const [, startHex, prefixHex = "", runs = ""] = SECTION.exec(section) ?? [];
    const start = startHex === undefined ? undefined : fromHex(startHex);
    const prefix = fromHex(prefixHex) ?? EMPTY_BYTES;
    if (
      start === undefined ||
      invalidRangeReason({ start, end }) !== undefined ||
      prefix.length > PREFIX_BYTES_MAX ||
      !isWithin(prefix, { start, end })
    )
      throw foreignCursor();
    for (const { shards, from } of runsOf(runs)) {
      if (prefix.length === 0 && shards !== ALL_SHARDS) throw foreignCursor();
      marks.push({ start, end, from, ...(prefix.length === 0 ? {} : { scope: { prefix, shards } }) });
    }
    end = start;
  }
  if (!text.startsWith("c") || end === undefined || !equalBytes(end, interval.start)) throw foreignCursor();
  return marks;
}

function runsText(revisions: readonly number[]): string {
  let text = "";
  let count = 0;
  for (const [shard, revision] of revisions.entries()) {
    count++;
    if (revisions[shard + 1] === revision) continue;
    text += `.${count.toString(36)}-${revision.toString(36)}`;
    count = 0;
  }
  return text;
}

function* runsOf(text: string): Iterable<{ readonly shards: ShardSet; readonly from: number }> {
  let first = 0;
  for (const run of text.slice(1).split(".")) {
    const [count = 0, from = 0] = run.split("-").map((number) => Number.parseInt(number, 36));
    if (count === 0 || from === 0 || first + count > SHARD_COUNT) throw foreignCursor();
    yield { shards: shardBit(first + count) - shardBit(first), from };
    first += count;
  }
  if (first !== SHARD_COUNT) throw foreignCursor();
}

function foreignCursor(): KvdError {
  return misuse(
    "the cursor does not belong to a watch of these keys; pass the whole cursor, with the same prefix or range",
  );
}
