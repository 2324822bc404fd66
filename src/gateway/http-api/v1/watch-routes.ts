import type { WatchOptions } from "../../../client/options.ts";
import type { Watch } from "../../../client/watches/watch.ts";
import type { KvdError } from "../../../core/base/errors.ts";
import { plainJson } from "../http/answer.ts";
import { AT, atOf, TIMEOUT } from "../http/common-parameters.ts";
import { badRequest, HttpError } from "../http/http-error.ts";
import { JSON_MEDIA_TYPE, preferredType } from "../http/json-fields.ts";
import { jsonLine } from "../http/json-pieces.ts";
import { intervalOptions, keyOrInterval } from "../http/keys.ts";
import { problemOf } from "../http/problem.ts";
import type { Answer, Context, Input, Plan, Route } from "../http/route.ts";
import { COUNT, jsonContent, list, object, TEXT } from "../http/schemas.ts";
import { CHANGE, watchedFields } from "./changes.ts";

const EVENTS_TYPE = "text/event-stream";
const LINES_TYPE = "application/x-ndjson";
const WAIT_MS = 30_000;
const WAIT_MS_MAX = 60_000;
/** The maximum number of changes per poll. A response still ends on a revision boundary. */
const POLL_CHANGES_MAX = 1_000;
/** How long a poll waits after the first change, to batch further changes. */
const LINGER_MS = 20;
/**
 * The id of a stream's last event is this prefix and an error code. EventSource reconnects whenever a stream ends, and
 * stops only when the gateway refuses that id.
 */
const ENDED = "ended:";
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

/** Where a watch begins: at revision `from`, after its first `skip` changes. */
interface Start {
  readonly from: number | undefined;
  readonly skip: number;
  /** Replaces `from` and `skip` under a sharded prefix. */
  readonly cursor?: string | undefined;
}

interface Wanted {
  readonly options: WatchOptions;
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
      const wanted = { options, start, withPrevious };
      if (form === "poll") return polled(context, wanted, waitMs);
      return streamed(context, wanted, { form, isResumed: headers["last-event-id"] !== undefined });
    },
  };
}

/** `42` is the last event of revision 42, `42.3` the third of several. Under a sharded prefix the id is a cursor. */
function startOf({ query, headers }: Input): Start {
  const from = query.integer("from", 1, Number.MAX_SAFE_INTEGER);
  const last = headers["last-event-id"];
  if (last === undefined) return { from, skip: 0, cursor: query.text("cursor") };
  if (`${last}`.startsWith(ENDED)) {
    const message = "this watch has ended; read the keys again, and start a new one without Last-Event-ID";
    throw new HttpError(410, `${last}`.slice(ENDED.length, 40), message);
  }
  if (`${last}`.startsWith("c")) return { from: undefined, skip: 0, cursor: `${last}` };
  const parts = /^(\d{1,15})(?:\.(\d{1,6}))?$/.exec(`${last}`);
  if (parts === null) throw badRequest(`Last-Event-ID: ${last}: invalid watch event id`);
  const revision = Number(parts[1]);
  return parts[2] === undefined
    ? { from: revision + 1, skip: 0 }
    : { from: revision, skip: Number(parts[2]) };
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

async function polled(
  context: Context,
  { options, start, withPrevious }: Wanted,
  waitMs: number,
): Promise<Answer> {
  const { timers } = context;
  const watch = context.client.watch(options);
  let next = await watch.started;
  const changes: object[] = [];
  let skip = start.skip;
  let over = timers.after(waitMs, () => watch.close());
  let lingers = false;
  let whole = 0;
  context.gone.addEventListener("abort", () => over.cancel(), { once: true });
  for await (const event of watch) {
    if (event.kind !== "progress" && skip > 0) skip -= 1;
    else if (event.kind !== "progress") changes.push(watchedFields(event, withPrevious));
    if (event.kind !== "progress" && !event.endsRevision) continue;
    next = event.revision + 1;
    whole = changes.length;
    if (changes.length >= POLL_CHANGES_MAX) break;
    if (changes.length === 0 || lingers) continue;
    // Existing changes arrive immediately, so one response can include them all.
    lingers = true;
    over.cancel();
    over = timers.after(LINGER_MS, () => watch.close());
  }
  over.cancel();
  const value = {
    // Return only complete revisions, since the next poll starts at a revision boundary.
    events: changes.slice(0, whole),
    ...(watch.cursor === undefined ? { next } : { cursor: watch.cursor }),
  };
  return plainJson(value, NO_STORE);
}

interface Streamed {
  readonly form: Exclude<Form, "poll">;
  /**
   * Whether the client reconnected automatically. EventSource does not expose the HTTP status to the application, so
   * such clients receive errors as events.
   */
  readonly isResumed: boolean;
}

async function streamed(context: Context, wanted: Wanted, { form, isResumed }: Streamed): Promise<Answer> {
  const watch = context.client.watch(wanted.options);
  if (!(form === "events" && isResumed)) await watch.started;
  const chunks = form === "events" ? eventsOf(watch, wanted) : linesOf(watch, wanted);
  const type = form === "events" ? EVENTS_TYPE : LINES_TYPE;
  return { status: 200, headers: NO_STORE, body: { kind: "stream", type, chunks } };
}

async function* eventsOf(watch: Watch, { start, withPrevious }: Wanted) {
  // How many changes of the current revision the reader has received, including before it reconnected.
  let delivered = 0;
  let skip = start.skip;
  try {
    for await (const event of watch) {
      if (event.kind === "progress") {
        // This event's id would move the reader's position backwards.
        if (skip > 0) continue;
        yield `event: progress\nid: ${watch.cursor ?? event.revision}\ndata: ${jsonLine({ revision: event.revision })}\n\n`;
        continue;
      }
      delivered += 1;
      const id =
        watch.cursor ?? (event.endsRevision ? `${event.revision}` : `${event.revision}.${delivered}`);
      if (event.endsRevision) delivered = 0;
      if (skip > 0) skip -= 1;
      else yield `event: ${event.kind}\nid: ${id}\ndata: ${jsonLine(watchedFields(event, withPrevious))}\n\n`;
    }
  } catch (error) {
    const { body } = problemOf(error, "", false);
    yield `event: reset\ndata: ${jsonLine(body)}\n${body["retryable"] === true ? "" : `id: ${ENDED}${body["code"]}\n`}\n`;
  }
}

async function* linesOf(watch: Watch, { start, withPrevious }: Wanted) {
  let skip = start.skip;
  try {
    for await (const event of watch) {
      if (event.kind !== "progress" && skip > 0) skip -= 1;
      else
        yield `${jsonLine({ ...(event.kind === "progress" ? event : watchedFields(event, withPrevious)), cursor: watch.cursor })}\n`;
    }
  } catch (error) {
    yield `${jsonLine({ error: problemOf(error, "", false).body })}\n`;
    throw error;
  }
}
