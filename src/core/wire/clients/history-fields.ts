import type protobuf from "protobufjs/minimal.js";
import type { Author } from "../../kv/history/authors.ts";
import { WALL_MS_MAX } from "../../kv/history/event-layout.ts";
import {
  amountField,
  bytesField,
  countField,
  malformed,
  positiveField,
  wordField,
  wordNumber,
} from "../fields.ts";
import type { AnswerOf, EventItem } from "../reply-messages.ts";
import type { Request, WatchRequest } from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import type { ReplyHead } from "./common-fields.ts";
import { recordField } from "./key-fields.ts";
import { principalIdField } from "./principal-fields.ts";
import { consistencyBody, consistencyField, intervalBody } from "./read-fields.ts";

// Watches, and the history of a key.

const AUTHOR_KINDS: readonly Author["kind"][] = ["principal", "anonymous", "expiry", "lease"];

export function watchBody(request: WatchRequest): kvd.WatchRequest.$Properties {
  const { id, timeoutMs, from, skip, previous, limit, bytesMax, waitMs, consistency } = request;
  const page = { from, skip, previous, limit, bytesMax, waitMs, inParts: request.inParts ?? null };
  return { id, timeoutMs, ...consistencyBody(consistency), ...intervalBody(request), ...page };
}

export function readWatch(reader: protobuf.Reader): Request {
  const body = kvd.WatchRequest.decode(reader);
  return {
    kind: "watch",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    start: bytesField(body.start),
    end: body.bounded ? bytesField(body.end) : undefined,
    from: countField(body.from, "first revision"),
    skip: countField(body.skip, "skip"),
    previous: body.previous,
    limit: positiveField(body.limit, "limit"),
    bytesMax: positiveField(body.bytesMax, "limit in bytes"),
    waitMs: amountField(body.waitMs, "wait"),
    consistency: consistencyField(body),
    ...(body.inParts && { inParts: true }),
  };
}

export function eventsBody(head: ReplyHead, body: AnswerOf<"events">): kvd.EventsReply.$Properties {
  const { next, skip, wallMs = null, continuesAt = null, isPart = null } = body;
  return { next, skip, wallMs, continuesAt, isPart, events: body.events.map(eventBody), ...head };
}

export function eventsField(body: kvd.EventsReply): AnswerOf<"events"> {
  const next = positiveField(body.next, "next revision");
  const skip = countField(body.skip, "skip");
  return {
    kind: "events",
    events: body.events.map(eventField),
    next,
    skip,
    ...(body.wallMs !== 0 && { wallMs: wallMsField(body.wallMs) }),
    ...(body.continuesAt !== 0 && { continuesAt: positiveField(body.continuesAt, "revision") }),
    ...(body.isPart && { isPart: true }),
  };
}

export function historyReplyBody(head: ReplyHead, body: AnswerOf<"history">): kvd.HistoryReply.$Properties {
  return { ...head, more: body.more, events: body.events.map(eventBody), nextKey: body.nextKey ?? null };
}

export function historyField({ events, more, nextKey }: kvd.HistoryReply): AnswerOf<"history"> {
  return { kind: "history", events: events.map(eventField), more, ...(nextKey.length > 0 && { nextKey }) };
}

function eventBody(event: EventItem): kvd.Event.$Properties {
  const { key, revision, record = null, previousRevision, previous = null, wallMs = null } = event;
  const author = event.author === undefined ? null : wordNumber(AUTHOR_KINDS, event.author.kind);
  const principal = event.author?.kind === "principal" ? event.author.id : null;
  const timeLeft = event.timeLeftMs === undefined ? null : event.timeLeftMs + 1;
  return { key, revision, previousRevision, record, previous, wallMs, author, principal, timeLeft };
}

function eventField(body: kvd.Event.$Properties): EventItem {
  const event = changeField(body);
  return body.timeLeft ? { ...event, timeLeftMs: positiveField(body.timeLeft, "time left") - 1 } : event;
}

function changeField(body: kvd.Event.$Properties): EventItem {
  const key = bytesField(body.key);
  if (key.length === 0) malformed("an event without a key");
  const revision = positiveField(body.revision ?? 0, "revision");
  const previousRevision = countField(body.previousRevision ?? 0, "previous revision");
  if (previousRevision >= revision)
    malformed(`the revision ${revision} of an event is not above its previous revision ${previousRevision}`);
  const record = recordField(body.record);
  const previous = recordField(body.previous);
  const wallMs = wallMsField(body.wallMs ?? 0);
  if (wallMs === 0) return { key, revision, record, previousRevision, previous };
  if (!body.author) return { key, revision, record, previousRevision, previous, wallMs };
  return {
    key,
    revision,
    record,
    previousRevision,
    previous,
    wallMs,
    author: authorField(body.author, body.principal ?? ""),
  };
}

function authorField(number: number, principal: string): Author {
  const kind = wordField(AUTHOR_KINDS, number, "author");
  return kind === "principal" ? { kind, id: principalIdField(principal) } : { kind };
}

/** A wall-clock time, in whole ms since 1970. */
export function wallMsField(value: number): number {
  const wallMs = countField(value, "time");
  return wallMs <= WALL_MS_MAX ? wallMs : malformed(`the time ${wallMs} is out of range`);
}
