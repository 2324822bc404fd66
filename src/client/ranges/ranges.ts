import { compareBytes, keyAfter } from "../../core/base/bytes.ts";
import { hasCode } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { pause } from "../../core/calls/pause.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { RangePage as PageBuilder } from "../../core/kv/read-range.ts";
import { locate } from "../../core/kv/shards/location.ts";
import type { RangeItem, Reply } from "../../core/wire/reply-messages.ts";
import { Deadline } from "../arguments/deadline.ts";
import { answeredAs, consistencyOf, readTarget } from "../arguments/freshness.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import { revisionOf, validateOptions } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { atOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import type { ReplyTo } from "../calls/exchange.ts";
import type { Share } from "../calls/sections.ts";
import { MOVED_RETRY_MS, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { RangeOptions, RequestOptions } from "../options.ts";
import type { Answered, FreshAnswer, RangePage } from "../replies.ts";

const PAGE_KEYS = 1_000;
const PAGE_BYTES = 1024 * 1024;
/** Over-fetch from each group, because the merged page must end where the first of the groups' pages ends. */
const SHARE_MARGIN = 1.25;
const SHARE_KEYS_MIN = 8;

interface PageSize {
  readonly limit: number;
  readonly bytesMax: number;
}

/** Reads from one group. */
type ReadShare = (share: Share, size: PageSize, how: RequestOptions) => Promise<ReplyTo<"range">>;

interface Merging {
  readonly caller: Caller;
  readonly read: ReadShare;
  readonly deadline: Deadline;
}

/** The interval's keys below `nextKey`, sorted. An undefined `nextKey` means the end of the interval. */
interface Stretch {
  readonly items: readonly RangeItem[];
  readonly nextKey: Uint8Array | undefined;
  readonly replies: readonly Reply[];
}

/** Reads one page of a range. It merges the pages of several groups in key order. */
export async function rangePage(caller: Caller, options: RangeOptions): Promise<RangePage> {
  const { clock } = caller;
  const consistency = consistencyOf(options, READ_NAMES.range);
  const interval = intervalOf(options);
  const fixed = {
    ...revisionOf(options),
    ...atOf(options, "revision"),
    keysOnly: options.keysOnly ?? false,
  };
  const read: ReadShare = ({ start, end, ...routing }, size, how) => {
    const question = { kind: "range", start, end, ...size, ...fixed, consistency } as const;
    return caller.ask({ ...readTarget(options), ...routing }, question, how);
  };
  const size = { limit: options.limit ?? PAGE_KEYS, bytesMax: options.bytesMax ?? PAGE_BYTES };
  const endMs = clock.nowMs() + (options.timeoutMs ?? caller.timeoutMs);
  const location = locate(caller.map.prefixes, interval);
  // Reads at a revision go to the root group, which rejects them for sharded ranges because revisions are per group.
  const namesRevision = options.revision !== undefined || (options.minRevision ?? 0) > 0;
  if (location.kind === "home" || (location.kind === "spread" && namesRevision)) {
    try {
      const reply = await read({ ...interval, group: ROOT_GROUP }, size, options);
      return { items: reply.body.items, more: reply.body.more, ...answeredAs(reply, options) };
    } catch (error) {
      if (!hasCode(error, "moved")) throw error;
    }
  }
  const deadline = new Deadline({ ...options, timeoutMs: Math.ceil(endMs - clock.nowMs()) }, caller);
  return merged(options, interval, size, { caller, read, deadline }).finally(() => deadline.end());
}

/** Iterates over the pages. */
export async function* rangePages(
  caller: Caller,
  options: RangeOptions,
): AsyncGenerator<RangePage, void, undefined> {
  validateOptions("option", options, READ_NAMES.range);
  const { start: first, end } = intervalOf(options);
  const { prefix: _, ...rest } = options;
  for (let start = first; ; ) {
    const page = await rangePage(caller, { ...rest, start, ...(end && { end }) });
    yield page;
    const last = page.items.at(-1);
    if (!page.more || last === undefined) return;
    start = keyAfter(last.key);
  }
}

export async function* itemsOf(pages: AsyncIterable<RangePage>): AsyncGenerator<RangeItem, void, undefined> {
  for await (const page of pages) yield* page.items;
}

async function merged(
  options: RangeOptions,
  { start: first, end }: KeyInterval,
  size: PageSize,
  how: Merging,
): Promise<RangePage> {
  const { bounds } = how.caller;
  const limit = Math.min(size.limit, bounds.pageKeys.max);
  const bytesMax = Math.min(size.bytesMax, bounds.pageKeyBytes.max);
  const page = new PageBuilder({ ...size, keysOnly: false }, bounds);
  const items: RangeItem[] = [];
  const answers: (Answered & FreshAnswer)[] = [];
  for (let start: Uint8Array | undefined = first; start !== undefined; ) {
    const rest = { limit: limit - items.length + 1, bytesMax };
    const stretch: Stretch | undefined = await stretchOf({ start, end }, rest, how);
    if (stretch === undefined) continue;
    for (const reply of stretch.replies) answers.push(answeredAs(reply, options));
    for (const item of stretch.items) {
      if (!page.offer(item.key, item.record)) return { items, more: true, ...answers.reduce(together) };
      items.push(item);
    }
    start = stretch.nextKey;
  }
  return { items, more: false, ...answers.reduce(together) };
}

/** Queries all groups in the interval's first section. Undefined if the map is stale or a shard is moving. */
async function stretchOf(
  interval: KeyInterval,
  { limit, bytesMax }: PageSize,
  { caller, read, deadline }: Merging,
): Promise<Stretch | undefined> {
  const { map } = caller;
  const [section = interval, following] = sectionsOf(map.prefixes, interval);
  const shares = sharesOf(map, section);
  const part = SHARE_MARGIN / shares.length;
  const size = { limit: Math.ceil(limit * part) + SHARE_KEYS_MIN, bytesMax: Math.ceil(bytesMax * part) };
  try {
    const replies = await Promise.all(shares.map((share) => read(share, size, deadline.concurrentRequest)));
    const pages = replies.map(({ body }) => body);
    const [horizon] = pages
      .filter(({ more }) => more)
      .map(({ items, nextKey }) => nextKey ?? keyAfter(items.at(-1)?.key ?? section.start))
      .sort(compareBytes);
    const items = pages
      .flatMap((page) => page.items)
      .filter(({ key }) => horizon === undefined || compareBytes(key, horizon) < 0);
    return {
      items: items.sort((left, right) => compareBytes(left.key, right.key)),
      nextKey: horizon ?? following?.start,
      replies,
    };
  } catch (error) {
    deadline.check("some groups in this range did not respond");
    if (!hasCode(error, "moved")) throw error;
    await pause(caller.timers, MOVED_RETRY_MS, deadline.signal);
    return undefined;
  }
}

/** Retries a group-specific read on `moved` until the timeout expires. */
export async function throughMoves<Answer>(
  caller: Caller,
  { timeoutMs = caller.timeoutMs, signal }: RequestOptions,
  read: () => Promise<Answer>,
): Promise<Answer> {
  for (let movedSinceMs: number | undefined; ; ) {
    try {
      return await read();
    } catch (error) {
      movedSinceMs ??= caller.clock.nowMs();
      if (!hasCode(error, "moved") || caller.clock.nowMs() - movedSinceMs >= timeoutMs) throw error;
      await pause(caller.timers, MOVED_RETRY_MS, signal);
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
