import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import type { Timers } from "../../core/base/seams.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import type { EventItem, ReplyBody } from "../../core/wire/reply-messages.ts";
import type { Consistency, Request, Routing, WatchRequest } from "../../core/wire/request-messages.ts";
import type { WatchOptions } from "../options.ts";
import type { KeyChange, WatchEvent } from "../replies.ts";
import type { WatchPosition } from "./watch-position.ts";

/** How long a node waits for a change before it reports progress. */
export const WAIT_MS = 5_000;

export type WatchPage = Extract<ReplyBody, { kind: "events" }>;

/** One long-poll request of a watch. */
export interface Poll {
  readonly request: (id: number, timeoutMs: number) => Request;
  /** Includes `waitMs`. */
  readonly timeoutMs: number;
  /** For how long the node may wait before it answers. */
  readonly waitMs: number;
  readonly signal: AbortSignal;
  readonly routing?: Routing;
}

export interface WatchSource {
  /** One page, from whichever node can give it; rejects with a KvdError. */
  readonly ask: (poll: Poll) => Promise<WatchPage>;
  readonly timers: Timers;
  /** The client's copy of the map. It is fetched again after each `moved` answer. */
  readonly map: () => ShardMap;
  /** How the current revision is read for a watch that starts now. */
  readonly consistency: () => Consistency;
}

export interface WatchPlan extends KeyInterval {
  /** The first revision to report; 0 means the next one. */
  readonly from: number;
  /** With `from` 0, the watch starts after this wall-clock time. */
  readonly atMs?: number;
  /** Takes the place of `from` when the watch goes on from a cursor. */
  readonly position?: WatchPosition;
  readonly previous: boolean;
  readonly progress: boolean;
  /** The timeout of the first reply. After that, the watch retries indefinitely. */
  readonly timeoutMs: number;
  readonly onOutage?: WatchOptions["onOutage"];
}

/** Makes the attempts of one poll. `place` may narrow the plan's interval. */
export function pollRequest(
  plan: WatchPlan,
  { consistency }: WatchSource,
  place: Pick<WatchRequest, "start" | "end" | "from" | "skip" | "waitMs">,
): Poll["request"] {
  const page = { previous: plan.previous, limit: EVENTS_PAGE_MAX, bytesMax: EVENTS_PAGE_BYTES_MAX };
  const at = place.from === 0 && plan.atMs !== undefined && { atMs: plan.atMs };
  return (id, timeoutMs) => ({
    kind: "watch",
    id,
    timeoutMs,
    ...place,
    ...page,
    ...at,
    consistency: consistency(),
  });
}

/** An empty page becomes a progress event. */
export function eventsOf(items: readonly EventItem[], next: number): readonly WatchEvent[] {
  if (items.length === 0) return [{ kind: "progress", revision: next - 1 }];
  return items.map((item, index) => {
    const endsRevision = (items[index + 1]?.revision ?? next) > item.revision;
    // A spread would give each event a hidden class of its own, which slows down everyone who reads it.
    return Object.assign(changeOf(item), { previous: item.previous, endsRevision });
  });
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

/** The revision and the time from which reads show a watched change. */
export function momentOfChange(change: KeyChange): Pick<KeyChange, "revision" | "time"> {
  return (change.kind === "delete" ? change.effective : undefined) ?? change;
}
