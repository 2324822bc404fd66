import type { WatchOptions } from "../../../client/options.ts";
import { Watch } from "../../../client/watches/watch.ts";
import type { Bounds } from "../../../core/base/bounds.ts";
import { KvdError } from "../../../core/base/errors.ts";
import type { Timer, Timers } from "../../../core/base/seams.ts";
import { plainJson } from "../http/answer.ts";
import { AT, atOf, TIMEOUT } from "../http/common-parameters.ts";
import { badRequest } from "../http/http-error.ts";
import { JSON_MEDIA_TYPE, preferredType } from "../http/json-fields.ts";
import { jsonLine } from "../http/json-pieces.ts";
import { intervalOptions, keyOrInterval } from "../http/keys.ts";
import { problemOf } from "../http/problem.ts";
import type { Answer, Input, Plan, Route } from "../http/route.ts";
import { COUNT, jsonContent, list, object, TEXT } from "../http/schemas.ts";
import { CHANGE, type ChangeEvent, watchedFields } from "./changes.ts";
import { ENDED, eventsWithIds, type Start, startOf } from "./event-ids.ts";

const EVENTS_TYPE = "text/event-stream";
const LINES_TYPE = "application/x-ndjson";
const WAIT_MS = 30_000;
const WAIT_MS_MAX = 60_000;
/** How long a poll waits after the first change, to batch further changes. */
const LINGER_MS = 20;
/** How long after its start a poll waits for the first page of each group, so that a busy group cannot starve a distant one. */
const GROUPS_MS = 1_000;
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
      describe: "resumes from this cursor; a sharded prefix needs it instead of from",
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
    headers: { "Last-Event-ID": "resumes after this event" },
    replies: {
      200: {
        describe:
          "the changes; next is the revision at which the next poll begins; a sharded prefix has a cursor instead",
        content: {
          "application/json": object({ events: list(CHANGE), "next?": COUNT, "cursor?": TEXT }),
          [LINES_TYPE]: CHANGE,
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
  readonly bounds: Bounds;
  readonly watch: Watch;
  readonly start: Start;
  readonly withPrevious: boolean;
}

type Form = "events" | "lines" | "poll";

function planWatch(input: Input): Plan {
  const { query, headers } = input;
  const interval = keyOrInterval(query);
  const start = startOf(input);
  // A reconnecting client resumes from its last event.
  const at = headers["last-event-id"] === undefined ? atOf(input) : {};
  const withPrevious = query.flag("prev");
  const waitMs = query.duration("wait", WAIT_MS_MAX) ?? WAIT_MS;
  const form = formOf(headers.accept);
  if (form !== "poll" && query.text("wait") !== undefined)
    throw badRequest("wait applies only to long polling");
  return {
    touches: [{ access: "read", start: interval.start, end: interval.end }],
    act: async (context) => {
      const options: WatchOptions = {
        ...intervalOptions(interval),
        ...(start.from === undefined ? {} : { from: start.from }),
        ...(start.cursor === undefined ? {} : { cursor: start.cursor }),
        ...(context.change.timeoutMs === undefined ? {} : { timeoutMs: context.change.timeoutMs }),
        ...at,
        previous: withPrevious,
        progress: true,
        signal: context.ended(),
        onOutage: endOnOutage,
      };
      const watch = context.client.watch(options);
      if (start.wasReached) Watch.markResumed(watch);
      const wanted = { watch, start, withPrevious, bounds: context.bounds };
      if (form === "poll") return polled(wanted, context.timers, waitMs);
      return streamed(wanted, { form, isResumed: headers["last-event-id"] !== undefined });
    },
  };
}

function formOf(accept: string | undefined): Form {
  const type = preferredType(accept, JSON_MEDIA_TYPE, EVENTS_TYPE, LINES_TYPE);
  if (type === EVENTS_TYPE) return "events";
  return type === LINES_TYPE ? "lines" : "poll";
}

/**
 * An HTTP client cannot distinguish a partitioned node from idle keys. The watch therefore ends with an error, so that
 * the client can try another node.
 */
export function endOnOutage(error: KvdError): never {
  throw error;
}

/** Responds with whole revisions. The wait limits only how long the poll stays idle, so every poll makes progress. */
async function polled(
  { watch, start, withPrevious, bounds }: Wanted,
  timers: Timers,
  waitMs: number,
): Promise<Answer> {
  let next = await watch.started;
  const changes: ChangeEvent[] = [];
  const deadline = new PollDeadline(watch, timers, waitMs);
  let lingers = false;
  let whole = 0;
  try {
    for await (const { event } of eventsWithIds(watch, start, bounds)) {
      if (event.kind !== "progress") changes.push(event);
      if (Watch.isMidRevision(watch)) continue;
      next = event.revision + 1;
      whole = changes.length;
      if (bounds.pollChanges.isReachedBy(whole)) break;
      // Existing changes arrive immediately, so one response can include them all.
      if (whole > 0 && !lingers) deadline.reset(LINGER_MS);
      lingers = whole > 0;
      deadline.closeIfDue();
    }
  } catch (error) {
    // An answer that is ready is not lost because another group is down.
    const isReady = whole > 0 || deadline.isDue;
    if (!isReady || !(error instanceof KvdError && error.failure.retryable)) throw error;
  } finally {
    deadline.cancel();
  }
  const { cursor } = watch;
  // The watch can end within a revision. If its keys were sharded meanwhile, the cursor may have passed some of them.
  const events = changes
    .filter((change, index) => index < whole || (cursor !== undefined && Watch.hasPassed(watch, change)))
    .map((change) => watchedFields(change, withPrevious));
  return plainJson({ events, ...(cursor === undefined ? { next } : { cursor }) }, NO_STORE);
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

  cancel(): void {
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

interface Streamed {
  readonly form: Exclude<Form, "poll">;
  /**
   * Whether the client reconnected automatically. EventSource does not expose the HTTP status to the application, so
   * such clients receive errors as events.
   */
  readonly isResumed: boolean;
}

async function streamed(wanted: Wanted, { form, isResumed }: Streamed): Promise<Answer> {
  if (!(form === "events" && isResumed)) await wanted.watch.started;
  const chunks = form === "events" ? eventsOf(wanted) : linesOf(wanted);
  const type = form === "events" ? EVENTS_TYPE : LINES_TYPE;
  return { status: 200, headers: NO_STORE, body: { kind: "stream", type, chunks } };
}

async function* eventsOf({ watch, start, withPrevious, bounds }: Wanted) {
  try {
    for await (const { event, id } of eventsWithIds(watch, start, bounds)) {
      const data =
        event.kind === "progress" ? { revision: event.revision } : watchedFields(event, withPrevious);
      yield `event: ${event.kind}\nid: ${id()}\ndata: ${jsonLine(data)}\n\n`;
    }
  } catch (error) {
    const { body } = problemOf(error, "", false);
    yield `event: reset\ndata: ${jsonLine(body)}\n${body["retryable"] === true ? "" : `id: ${ENDED}${body["code"]}\n`}\n`;
  }
}

async function* linesOf({ watch, start, withPrevious, bounds }: Wanted) {
  try {
    for await (const { event } of eventsWithIds(watch, start, bounds)) {
      const data = event.kind === "progress" ? event : watchedFields(event, withPrevious);
      yield `${jsonLine({ ...data, cursor: watch.cursor })}\n`;
    }
  } catch (error) {
    yield `${jsonLine({ error: problemOf(error, "", false).body })}\n`;
    throw error;
  }
}
