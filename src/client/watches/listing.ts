import { compacted, hasCode, KvdError } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import { throughOutages } from "../../core/calls/outages.ts";
import { groupOf } from "../../core/kv/shards/map.ts";
import type { AnswerOf, RangeItem } from "../../core/wire/reply-messages.ts";
import { mergeByKey } from "../ranges/merge-by-key.ts";
import { nextKeyOf } from "../ranges/next-key.ts";
import type { WatchPlan, WatchSource } from "./watch-poll.ts";
import type { Lane } from "./watch-position.ts";

export type Listing = AsyncGenerator<Pick<RangeItem, "key" | "record">, void, undefined>;
type Page = AnswerOf<"range"> | AnswerOf<"history">;

interface ListOptions extends Pick<WatchPlan, "consistency" | "timeoutMs" | "onOutage"> {
  readonly keysOnly: boolean;
  readonly signal: AbortSignal;
}

/**
 * Lists the keys of each lane as of the revision before its `from`, in key order, and waits out outages. Throws
 * `compacted` if that state is no longer readable, which includes a shard that has moved.
 */
export function listLanes(source: WatchSource, lanes: readonly Lane[], options: ListOptions): Listing {
  const bytesMax = Math.ceil(EVENTS_PAGE_BYTES_MAX / lanes.length);
  return mergeByKey(lanes.map((lane) => listLane(source, lane, bytesMax, options)));
}

async function* listLane(source: WatchSource, lane: Lane, bytesMax: number, options: ListOptions): Listing {
  // Node warns of a leak when many lanes listen to one signal.
  const signal = AbortSignal.any([options.signal]);
  for (let start = lane.from > 1 ? lane.start : undefined; start !== undefined;) {
    const rest: Lane = { ...lane, start };
    const read = (): Promise<Page> => readPage(source, rest, bytesMax, { ...options, signal });
    const page = await throughOutages(read, source.timers, signal, (error, isFirst) => {
      if (isFirst) options.onOutage?.(error);
    });
    const items = page.kind === "range" ? page.items : page.events;
    start = nextKeyOf({ ...page, items });
    for (const { key, record } of items) if (record !== undefined) yield { key, record };
  }
}

async function readPage(
  source: WatchSource,
  { start, end, from, ...routing }: Lane,
  bytesMax: number,
  { consistency, keysOnly, timeoutMs, signal }: ListOptions,
): Promise<Page> {
  // A group serves several tags at a revision only as a diff, here against the empty store.
  const past = { revision: from - 1, ...(routing.scope && ({ since: 0, recordsOnly: true } as const)) };
  const page = { limit: EVENTS_PAGE_MAX, bytesMax, keysOnly };
  const question = { kind: "range", start, end, consistency, ...page, ...past } as const;
  try {
    return (await source.ask({ kind: "replica", ...routing }, question, { timeoutMs, signal })).body;
  } catch (error) {
    const isRemoved = routing.group !== ROOT_GROUP && groupOf(source.map, routing.group) === undefined;
    const hasMoved = isRemoved || hasCode(error, "moved") || hasCode(error, "cross_shard");
    throw hasMoved ? new KvdError(compacted(from - 1, from)) : error;
  }
}
