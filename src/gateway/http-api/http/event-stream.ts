// Server-sent events, as an EventSource needs them. It reconnects whenever a stream ends, and sends the ID of its last event. It
// gives up at any status but 200, and does not tell the application why. So:
//
// - Every event has an ID, by which a reconnect is recognized.
// - A stream ends with a `reset` event that holds the error. A reconnect gets that event in place of an error status.
// - After an error that will not pass, the ID is `ended:CODE`. It is refused with 410, which stops the EventSource.
// - An idle stream sends a comment, so that proxies keep it open and clients can detect a dead host.

import type { IncomingHttpHeaders } from "node:http";
import { KvdError } from "../../../core/base/errors.ts";
import type { Timers } from "../../../core/base/seams.ts";
import { HttpError, interrupted } from "./http-error.ts";
import { JSON_MEDIA_TYPE, preferredType } from "./json-fields.ts";
import { jsonLine } from "./json-pieces.ts";
import { type Problem, problemOf } from "./problem.ts";
import { pulled, startingWith } from "./pulled.ts";
import type { Answer, Route } from "./route.ts";

export const EVENTS_TYPE = "text/event-stream";

const ENDED = "ended:";
/** Well below the idle timeouts of nginx (60 s) and of Debian's HAProxy (50 s). */
const HEARTBEAT_MS = 10_000;
const HEARTBEAT = ": heartbeat\n\n";
/** The delay before a reconnect, like `Retry-After`. */
const RETRY_MS = 1_000;
const NO_STORE = { "Cache-Control": "no-store" };

export interface ServerEvent {
  readonly kind: string;
  readonly id: string;
  readonly data: object;
}

export function streamsEvents({ document }: Route): boolean {
  return document.replies[200]?.content[EVENTS_TYPE] !== undefined;
}

/** The ID with which a client reconnects. */
export function lastEventId(headers: IncomingHttpHeaders): string | undefined {
  return headers["last-event-id"]?.toString() || undefined;
}

/** Throws a 410 if the request reconnects to a stream that has ended for good. */
export function refuseEndedStream(headers: IncomingHttpHeaders): void {
  const id = lastEventId(headers);
  if (!id?.startsWith(ENDED)) return;
  const message = "this stream has ended; read the keys again, and start a new one without Last-Event-ID";
  throw new HttpError(410, id.slice(ENDED.length, 40), message);
}

/** Streams events. They must end once the signal of `Context.lasting` fires, and not before. Rejects if they fail before the first one. */
export async function eventStream(events: AsyncIterator<ServerEvent>, timers: Timers): Promise<Answer> {
  const next = withHeartbeats(events, timers);
  let hasEnded = false;
  const reset = (error: unknown): string => {
    hasEnded = true;
    return resetText(problemOf(error, "", false));
  };
  const rest = pulled(async () => (hasEnded ? undefined : next().catch(reset)));
  const chunks = startingWith(await next(), rest);
  return { status: 200, headers: NO_STORE, body: { kind: "stream", type: EVENTS_TYPE, chunks } };
}

/**
 * The `reset` event that replaces an error response, if the request is a reconnect. Undefined otherwise, and for a request that
 * is invalid or not authenticated, since repeating it is useless.
 */
export function resetInsteadOf(
  error: unknown,
  problem: Problem,
  headers: IncomingHttpHeaders,
): { readonly headers: Answer["headers"]; readonly text: string } | undefined {
  const id = lastEventId(headers);
  if (id === undefined || preferredType(headers.accept, JSON_MEDIA_TYPE, EVENTS_TYPE) !== EVENTS_TYPE)
    return undefined;
  if (
    problem.body["retryable"] !== true &&
    !(error instanceof KvdError && error.failure.code !== "bad_request")
  )
    return undefined;
  // By the standard, the first event of a connection clears the client's ID unless it has one.
  return {
    headers: { ...NO_STORE, "Content-Type": `${EVENTS_TYPE}; charset=utf-8` },
    text: resetText(problem, id),
  };
}

function resetText({ body }: Problem, lastId?: string): string {
  const id = body["retryable"] === true ? lastId : `${ENDED}${body["code"]}`;
  return `event: reset\ndata: ${jsonLine(body)}\n${id === undefined ? "" : `id: ${id}\n`}retry: ${RETRY_MS}\n\n`;
}

/** It does not use `Promise.race`, which would leak memory with each heartbeat until the next event. */
function withHeartbeats(events: AsyncIterator<ServerEvent>, timers: Timers): () => Promise<string> {
  let asked: Promise<IteratorResult<ServerEvent>> | undefined;
  let isSettled = false;
  let wake = (): void => undefined;
  const settle = (): void => {
    isSettled = true;
    wake();
  };
  return async () => {
    if (asked === undefined) {
      isSettled = false;
      asked = events.next();
      asked.then(settle, settle);
    }
    if (!isSettled) {
      const timer = timers.after(HEARTBEAT_MS, () => wake());
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
      timer.cancel();
    }
    if (!isSettled) return HEARTBEAT;
    const { done, value } = await asked;
    asked = undefined;
    if (done) throw interrupted();
    return `event: ${value.kind}\nid: ${value.id}\ndata: ${jsonLine(value.data)}\n\n`;
  };
}
