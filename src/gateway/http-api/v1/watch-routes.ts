import type { WatchOptions } from "../../../client/options.ts";
import { Watch } from "../../../client/watches/watch.ts";
import { eventIdOf, formatCursor, offsetOf } from "../../../client/watches/watch-cursor.ts";
import { present } from "../../../core/base/assert.ts";
import { hasCode, KvdError } from "../../../core/base/errors.ts";
import type { Timer, Timers } from "../../../core/base/seams.ts";
import { plainJson } from "../http/answer.ts";
import { AT, atOf, TIMEOUT } from "../http/common-parameters.ts";
import { EVENTS_TYPE, eventStream, lastEventId, type ServerEvent } from "../http/event-stream.ts";
import { badRequest, interrupted } from "../http/http-error.ts";
import { JSON_MEDIA_TYPE, preferredType } from "../http/json-fields.ts";
import { jsonLine } from "../http/json-pieces.ts";
import { intervalOptions, keyOrInterval } from "../http/keys.ts";
import { LINES_TYPE, lineStream, linesSchema } from "../http/line-stream.ts";
import { mapped } from "../http/pulled.ts";
import type { Answer, Context, Input, Plan, Route } from "../http/route.ts";
import { COUNT, jsonContent, list, object, TEXT } from "../http/schemas.ts";
import { type ChangeEvent, WATCHED_CHANGE, watchedFields } from "./changes.ts";

const WAIT_MS = 30_000;
const WAIT_MS_MAX = 60_000;
/** How long a poll waits after the first change, to batch further changes. */
const LINGER_MS = 20;
/** How long after its start a poll waits for the first page of each group, so that a busy group cannot starve a distant one. */
const GROUPS_MS = 1_000;
/** A poll ends with the revision at which its changes take this much memory. That is about 4 MiB of keys and values. */
const POLL_BYTES = 16 * 2 ** 20;
const NO_STORE = { "Cache-Control": "no-store" };

/** `GET /v1/watch`. */
export const WATCH_ROUTE: Route = {
  method: "GET",
  path: "/v1/watch",
  access: "read",
  parameters: [
    { name: "key", kind: "bytes", describe: "only this key" },
    {
      name: "prefix",
      kind: "bytes",
      describe: "keys with this prefix; cannot be combined with key, start or end",
    },
    { name: "start", kind: "bytes", describe: "the start of the range, inclusive" },
    { name: "end", kind: "bytes", describe: "the end of the range, exclusive" },
    {
      name: "from",
      kind: "integer",
      min: 1,
      max: Number.MAX_SAFE_INTEGER,
      describe: "the first revision to report; by default the next one",
    },
    { ...AT, describe: "reports the changes after this time: an age such as 10m, or an ISO time" },
    {
      name: "cursor",
      kind: "text",
      describe: "resumes after the event, line or poll with this cursor or event ID",
    },
    { name: "prev", kind: "flag", describe: "also returns the previous record" },
    {
      name: "wait",
      kind: "duration",
      describe: "the long polling timeout; 30s by default, 60s at most",
    },
    TIMEOUT,
  ],
  document: {
    tag: "watch",
    summary: `Reports each change once, in order: as server-sent events (Accept: ${EVENTS_TYPE}), as lines (${LINES_TYPE}), or by long polling.`,
    replies: {
      200: {
        describe:
          "the changes; the next poll begins at cursor, or at the revision next, which is absent for a sharded prefix and within a revision too large for one response",
        content: {
          "application/json": object({ events: list(WATCHED_CHANGE), "next?": COUNT, cursor: TEXT }),
          [LINES_TYPE]: linesSchema(
            WATCHED_CHANGE,
            object({ kind: { const: "progress" }, revision: COUNT, cursor: TEXT }),
          ),
          [EVENTS_TYPE]: TEXT,
        },
      },
      410: jsonContent(
        "the revision has been compacted; oldest is the earliest available revision",
        object({}),
      ),
    },
  },
  plan: planWatch,
};

interface Wanted {
  readonly watch: Watch;
  readonly withPrevious: boolean;
}

function planWatch(input: Input): Plan {
  const { query, headers } = input;
  const interval = keyOrInterval(query);
  const start = startOf(input);
  const withPrevious = query.flag("prev");
  const waitMs = query.duration("wait", WAIT_MS_MAX) ?? WAIT_MS;
  const type = preferredType(headers.accept, JSON_MEDIA_TYPE, EVENTS_TYPE, LINES_TYPE);
  const isStream = type === EVENTS_TYPE || type === LINES_TYPE;
  if (isStream && query.text("wait") !== undefined) throw badRequest("wait applies only to long polling");
  return {
    touches: [{ access: "read", start: interval.start, end: interval.end }],
    act: async (context) => {
      const { client, signal } = context.lasting();
      // A poll keeps all its pages.
      const watch = (isStream ? client : context.client).watch({
        ...intervalOptions(interval),
        ...start,
        ...(context.change.timeoutMs === undefined ? {} : { timeoutMs: context.change.timeoutMs }),
        previous: withPrevious,
        progress: true,
        signal,
        onOutage: endOnOutage,
      });
      const wanted = { watch, withPrevious };
      // Until the response begins, an error can still set its status.
      await watch.started;
      if (type === EVENTS_TYPE) return eventStream(eventsOf(wanted), context.timers);
      return type === LINES_TYPE ? lineStream(linesOf(wanted), NO_STORE) : polled(wanted, context, waitMs);
    },
  };
}

/** A client that reconnects repeats its first URL, so the ID of its last event takes precedence. */
function startOf(input: Input): Pick<WatchOptions, "from" | "at" | "cursor"> {
  const from = input.query.integer("from", 1, Number.MAX_SAFE_INTEGER);
  const cursor = input.query.text("cursor");
  const id = lastEventId(input.headers);
  if (id === undefined)
    return {
      ...atOf(input),
      ...(from === undefined ? {} : { from }),
      ...(cursor === undefined ? {} : { cursor }),
    };
  // An ID does not say that its watch is still waiting for a future revision, but the URL does.
  if (from !== undefined && id === `${from - 1}`) return { from };
  return { cursor: cursor !== undefined && id === eventIdOf(cursor) ? cursor : id };
}

/**
 * An HTTP client cannot distinguish a partitioned node from idle keys. The watch therefore ends with an error, so that
 * the client can try another node.
 */
export function endOnOutage(error: KvdError): never {
  throw error;
}

/**
 * Responds with whole revisions, unless one exceeds a response. The wait limits only how long the poll stays idle, so every
 * poll makes progress.
 */
async function polled(
  { watch, withPrevious }: Wanted,
  { timers, bounds, memory }: Context,
  waitMs: number,
): Promise<Answer> {
  const changes: ChangeEvent[] = [];
  using deadline = new PollDeadline(watch, timers, waitMs);
  let lingers = false;
  let whole = 0;
  let position = Watch.cursorOf(watch);
  try {
    for await (const event of watch) {
      if (event.kind !== "progress") changes.push(event);
      if (Watch.isMidRevision(watch)) continue;
      position = Watch.cursorOf(watch);
      whole = changes.length;
      if (bounds.pollChanges.isReachedBy(whole) || (whole > 0 && memory.heldBytes > POLL_BYTES)) break;
      // Existing changes arrive immediately, so one response can include them all.
      if (whole > 0 && !lingers) deadline.reset(LINGER_MS);
      lingers = whole > 0;
      deadline.closeIfDue();
    }
  } catch (error) {
    // An answer that is ready is not lost because another group is down.
    const isReady = whole > 0 || deadline.isDue;
    if (hasCode(error, "too_large") && changes.length > 0) {
      if (whole === 0) [whole, position] = [changes.length, Watch.cursorOf(watch)];
    } else if (!isReady || !(error instanceof KvdError && error.failure.retryable)) throw error;
  }
  const events = changes.slice(0, whole).map((change) => watchedFields(change, withPrevious));
  const cursor = formatCursor(position);
  const offset = offsetOf(cursor);
  return plainJson({ events, ...(offset?.skip === 0 && { next: offset.from }), cursor }, NO_STORE);
}

/** Closes the watch of a poll at the first revision boundary after its deadline. */
class PollDeadline {
  readonly #watch: Watch;
  readonly #timers: Timers;
  readonly #groupsTimer: Timer;
  #timer: Timer;
  #hasPassed = false;
  #waitsForGroups = true;

  constructor(watch: Watch, timers: Timers, waitMs: number) {
    this.#watch = watch;
    this.#timers = timers;
    this.#timer = this.#start(waitMs);
    this.#groupsTimer = timers.after(GROUPS_MS, () => {
      this.#waitsForGroups = false;
      this.closeIfDue();
    });
  }

  /** Moves the deadline, unless it has passed. */
  reset(waitMs: number): void {
    if (this.#hasPassed) return;
    this.#timer.cancel();
    this.#timer = this.#start(waitMs);
  }

  /** Whether the deadline has passed, and the last revision is complete. */
  get isDue(): boolean {
    return this.#hasPassed && !Watch.isMidRevision(this.#watch);
  }

  closeIfDue(): void {
    if (this.isDue && !(this.#waitsForGroups && Watch.awaitsFirstPages(this.#watch))) this.#watch.close();
  }

  [Symbol.dispose](): void {
    this.#timer.cancel();
    this.#groupsTimer.cancel();
  }

  #start(waitMs: number): Timer {
    return this.#timers.after(waitMs, () => {
      this.#hasPassed = true;
      this.closeIfDue();
    });
  }
}

function eventsOf({ watch, withPrevious }: Wanted): AsyncIterator<ServerEvent> {
  return mapped(watch, (event) => {
    const { kind, revision } = event;
    const id = eventIdOf(present(watch.cursor, "a started watch has a cursor"));
    return { kind, id, data: kind === "progress" ? { revision } : watchedFields(event, withPrevious) };
  });
}

function linesOf({ watch, withPrevious }: Wanted): () => Promise<string> {
  const events = watch[Symbol.asyncIterator]();
  return async () => {
    const { done, value: event } = await events.next();
    if (done) throw interrupted();
    const data = event.kind === "progress" ? event : watchedFields(event, withPrevious);
    return `${jsonLine({ ...data, cursor: watch.cursor })}\n`;
  };
}
