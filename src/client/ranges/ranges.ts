import { compareBytes } from "../../core/base/bytes.ts";
import { hasCode } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { pauseBeforeRetry } from "../../core/calls/pause.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { RangePage as PageBuilder } from "../../core/kv/read-range.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import { Deadline } from "../arguments/deadline.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import { validateOptions } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import type { Caller } from "../calls/caller.ts";
import { MOVED_RETRY_MS, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { RangeOptions, RequestOptions } from "../options.ts";
import type { Answered, FreshAnswer, RangePage } from "../replies.ts";
import { type Extent, GroupReader, type Part } from "./group-reader.ts";
import { nextKeyOf } from "./next-key.ts";

const PAGE_KEYS = 1_000;
const PAGE_BYTES = 1024 * 1024;
/** Over-fetch from each group, because the merged page must end where the first of the groups' pages ends. */
const SHARE_MARGIN = 1.25;
const SHARE_KEYS_MIN = 8;

/** Reads one page of a range. It merges the pages of several groups in key order. */
export async function rangePage(caller: Caller, options: RangeOptions): Promise<RangePage> {
  const reader = new GroupReader(caller, options, READ_NAMES.range);
  const interval = intervalOf(options);
  const { limit = PAGE_KEYS, bytesMax = PAGE_BYTES, keysOnly = false, pins, queue } = options;
  const extent = { limit, bytesMax, keysOnly, ...(queue && { queue }) };
  const endMs = caller.clock.nowMs() + (options.timeoutMs ?? caller.timeoutMs);
  if (reader.isForRoot(interval)) {
    try {
      const [part] = await reader.read([{ ...interval, group: ROOT_GROUP }], extent, !!pins, options);
      const more = part?.nextKey !== undefined;
      const pin = reader.pins[ROOT_GROUP];
      if (part && (part.items.length > 0 || !more))
        return { items: part.items, more, ...part.answered, ...(more && pin && { pins: pin }) };
    } catch (error) {
      if (!hasCode(error, "moved")) throw error;
    }
  }
  const deadline = new Deadline({ ...options, timeoutMs: Math.ceil(endMs - caller.clock.nowMs()) }, caller);
  try {
    return await throughMoves(caller, options, () => merged(caller, options, extent, deadline));
  } finally {
    deadline.end();
  }
}

/** Iterates over the pages, which all show the state of the first. */
export async function* rangePages(
  caller: Caller,
  options: RangeOptions,
): AsyncGenerator<RangePage, void, undefined> {
  validateOptions("option", options, READ_NAMES.range);
  const { start, end } = intervalOf(options);
  const { prefix: _, ...others } = options;
  const whole = { ...others, start, ...(end && { end }) };
  let rest: RangeOptions | undefined = whole;
  // A local variable of the generator would keep each page alive until the next has arrived.
  const read = async (part: RangeOptions): Promise<RangePage> => {
    const page = await rangePage(caller, part);
    const start = nextKeyOf(page);
    rest = start && { ...whole, start, ...(page.pins && { pins: page.pins }) };
    return page;
  };
  while (rest !== undefined) yield await read(rest);
}

export async function* itemsOf(pages: AsyncIterable<RangePage>): AsyncGenerator<RangeItem, void, undefined> {
  // `yield*` would wrap each item in further promises.
  for await (const page of pages) for (const item of page.items) yield item;
}

/** Rejects with `moved` if the map is stale or a shard is moving. The page is then read again from its start. */
async function merged(
  caller: Caller,
  options: RangeOptions,
  extent: Extent,
  deadline: Deadline,
): Promise<RangePage> {
  const { bounds, map } = caller;
  const reader = new GroupReader(caller, options, READ_NAMES.range);
  const page = new PageBuilder({ ...extent, keysOnly: false }, bounds);
  const items: RangeItem[] = [];
  const answers: (Answered & FreshAnswer)[] = [];
  for (const [index, section] of sectionsOf(map.prefixes, intervalOf(options)).entries())
    for (let start: Uint8Array | undefined = section.start; start !== undefined;) {
      const shares = sharesOf(map, { ...section, start });
      const part = SHARE_MARGIN / shares.length;
      const limit = Math.min(extent.limit, bounds.pageKeys.max) - items.length + 1;
      const bytesMax = Math.ceil(Math.min(extent.bytesMax, bounds.pageKeyBytes.max) * part);
      const each = { ...extent, limit: Math.ceil(limit * part) + SHARE_KEYS_MIN, bytesMax };
      const parts: readonly Part[] = await reader
        .read(shares, each, index === 0 && !!options.pins, deadline.concurrentRequest)
        .catch((error: unknown) => {
          deadline.check("some groups in this range did not respond");
          throw error;
        });
      answers.push(...parts.map(({ answered }) => answered));
      [start] = parts.flatMap(({ nextKey }) => (nextKey ? [nextKey] : [])).sort(compareBytes);
      for (const item of below(start, parts)) {
        if (!page.offer(item.key, item.record))
          return {
            items,
            more: true,
            ...answers.reduce(together),
            ...(reader.isCurrent && { pins: reader.pins }),
          };
        items.push(item);
      }
    }
  return { items, more: false, ...answers.reduce(together) };
}

/** The keys below `end`, sorted. */
function below(end: KeyInterval["end"], parts: readonly Part[]): readonly RangeItem[] {
  return parts
    .flatMap(({ items }) => items)
    .filter(({ key }) => end === undefined || compareBytes(key, end) < 0)
    .sort((left, right) => compareBytes(left.key, right.key));
}

/** Repeats a read of several groups on `moved`, until the timeout expires. */
export async function throughMoves<Answer>(
  caller: Caller,
  { timeoutMs = caller.timeoutMs, signal }: RequestOptions,
  read: () => Promise<Answer>,
): Promise<Answer> {
  for (let movedSinceMs: number | undefined; ;) {
    try {
      return await read();
    } catch (error) {
      movedSinceMs ??= caller.clock.nowMs();
      if (!hasCode(error, "moved") || caller.clock.nowMs() - movedSinceMs >= timeoutMs) throw error;
      await pauseBeforeRetry(caller.timers, MOVED_RETRY_MS, signal);
    }
  }
}

/** A merged page is as fresh as its oldest part. It reports the revision of its first part. */
export function together(first: Answered & FreshAnswer, other: FreshAnswer): Answered & FreshAnswer {
  if (other.level === "linearizable") return first;
  if (first.level === "linearizable") return { ...first, level: other.level, stalenessMs: other.stalenessMs };
  const [left, right] = [first.stalenessMs, other.stalenessMs];
  return {
    ...first,
    stalenessMs: left === undefined || right === undefined ? undefined : Math.max(left, right),
  };
}
