import { failure, KvdError } from "../../core/base/errors.ts";
import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import type { EventItem, ReplyBody } from "../../core/wire/reply-messages.ts";
import { type Consistency, LINEARIZABLE, type WatchRequest } from "../../core/wire/request-messages.ts";
import type { Caller } from "../calls/caller.ts";
import type { AskOptions } from "../calls/exchange.ts";
import { REPLICA, type Target } from "../calls/target.ts";
import type { RequestOptions, WatchOptions } from "../options.ts";
import type { KeyChange, WatchEvent } from "../replies.ts";
import type { Cursor } from "./watch-position.ts";

export type WatchPage = Extract<ReplyBody, { kind: "events" }>;

/** The part of `Caller` that a watch uses. */
export type WatchSource = Pick<Caller, "ask" | "timers" | "map" | "fetchMap">;

export interface WatchPlan extends KeyInterval {
  /** Where the watch starts. Revision 0 means the next one. */
  readonly cursor: Cursor;
  /** With revision 0, the watch starts after this wall-clock time. */
  readonly atMs?: number;
  readonly previous: boolean;
  readonly progress: boolean;
  /** How long a node waits for a change before it reports progress. */
  readonly waitMs: number;
  /** How the current revision is read for a watch that starts now. */
  readonly consistency: Consistency;
  /** Timeout for the first response. After that, the watch retries indefinitely. */
  readonly timeoutMs: number;
  readonly lateMs?: WatchOptions["lateMs"];
  /** Whether the iteration retries after `started` has rejected with this error. */
  readonly retriesStart?: (error: unknown) => error is KvdError;
  readonly onOutage?: WatchOptions["onOutage"];
  /** Whether the start comes from an earlier watch. It is then an error if the cluster has not reached it. */
  readonly isResumed?: boolean;
  /** Called for each page. Whether a restored cluster has replaced the one that sent the first. */
  readonly wasRestored?: () => boolean;
}

/** A node may hold a poll for `waitMs`, and take `timeoutMs` more to answer. */
export type PollTimes = Pick<WatchPlan, "waitMs" | "timeoutMs">;

/** One long poll of a watch. It may narrow the plan's interval. */
type Poll = Pick<WatchRequest, "start" | "end" | "from" | "skip"> &
  PollTimes &
  Pick<Target, "group" | "scope">;

/** Fetches one page from any available node. */
export async function pollPage(
  source: WatchSource,
  plan: Pick<WatchPlan, "previous" | "consistency" | "atMs" | "isResumed" | "wasRestored">,
  { start, end, from, skip, waitMs, timeoutMs, ...routing }: Poll,
  options: RequestOptions & Pick<AskOptions, "mayShare">,
): Promise<WatchPage> {
  const { previous, consistency, atMs } = plan;
  const page = { previous, limit: EVENTS_PAGE_MAX, bytesMax: EVENTS_PAGE_BYTES_MAX };
  const at = from === 0 && atMs !== undefined && { atMs };
  const question = { kind: "watch", start, end, from, skip, waitMs, ...page, ...at, consistency } as const;
  // The first response of a watch proves that a node serves it now, so only the long polls after it are shared.
  const mayShare = options.mayShare === true && from > 0 && waitMs > 0;
  const how = { ...options, waitMs, timeoutMs: waitMs + timeoutMs, mayShare };
  const reply = await source.ask({ ...REPLICA, ...routing }, question, how);
  // A restored cluster refuses the position itself, unless its snapshot gave no hint of how high the revisions had become.
  if (plan.wasRestored?.() && from > 0) throw foreignPosition(from, reply.revision + 1);
  if (plan.isResumed && reply.revision + 1 < from) {
    // Either this node lags, or the cluster was replaced.
    const latest = { start, end, from: 0, skip: 0, waitMs: 0, timeoutMs, ...routing };
    const { next } = await pollPage(source, { ...plan, consistency: LINEARIZABLE }, latest, options);
    if (next < from) throw foreignPosition(from, next);
  }
  return reply.body;
}

/** The error for a position in another cluster's history. It has the code on which applications read the keys again. */
function foreignPosition(from: number, next: number): KvdError {
  const message = `the cluster was replaced or restored, and lacks the changes before revision ${from}; read the keys again`;
  return new KvdError({ ...failure("compacted", "not_applied", message), oldest: next });
}

/** An empty page becomes a progress event. */
export function eventsOf(items: readonly EventItem[], next: number): readonly WatchEvent[] {
  if (items.length === 0) return [{ kind: "progress", revision: next - 1 }];
  return items.map((item, index) => {
    const endsRevision = (items[index + 1]?.revision ?? next) > item.revision;
    // Object spread would give each event its own hidden class and slow down consumers.
    return Object.assign(changeOf(item), { previous: item.previous, endsRevision });
  });
}

const MID_DELETE = new WeakMap<WatchEvent, "inner" | "last">();

/** Internally marks the events of a page that may overlap a range delete. */
export function markMidDelete(events: readonly WatchEvent[]): void {
  for (const event of events) MID_DELETE.set(event, event === events.at(-1) ? "last" : "inner");
}

/** The position of an event in a page that may overlap a range delete; undefined for other pages. */
export function midDeletePosition(event: WatchEvent): "inner" | "last" | undefined {
  return MID_DELETE.get(event);
}

export function changeOf(item: EventItem): KeyChange {
  const { key, revision, previousRevision, record, wallMs, author, timeLeftMs } = item;
  const time = wallMs === undefined ? undefined : new Date(wallMs);
  if (record === undefined) {
    const change = { kind: "delete", key, revision, previousRevision, time, author } as const;
    const { effectiveRevision, effectiveMs = 0 } = item;
    if (effectiveRevision === undefined) return change;
    return { ...change, effective: { revision: effectiveRevision, time: new Date(effectiveMs) } };
  }
  const put = { kind: "put", key, revision, previousRevision, time, author, record } as const;
  return timeLeftMs === undefined ? put : { ...put, timeLeftMs };
}

/** The revision and time at which a change became visible to reads. */
export function pointOfChange(change: KeyChange): Pick<KeyChange, "revision" | "time"> {
  return (change.kind === "delete" ? change.effective : undefined) ?? change;
}
