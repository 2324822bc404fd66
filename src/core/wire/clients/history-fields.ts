import type { Author } from "../../kv/history/authors.ts";
import { WALL_MS_MAX } from "../../kv/history/event-layout.ts";
import { bytesField, countField, malformed, positiveField, wordField, wordNumber } from "../fields.ts";
import type { AnswerOf, EventItem } from "../reply-messages.ts";
import type { kvd } from "../schema.generated.js";
import type { ReplyHead } from "./common-fields.ts";
import { recordField } from "./key-fields.ts";
import { principalIdField } from "./principal-fields.ts";

// Watch and key history messages.

const AUTHOR_KINDS: readonly Author["kind"][] = ["principal", "anonymous", "expiry", "lease"];
const NO_TTL = 1;

export function eventsBody(head: ReplyHead, body: AnswerOf<"events">): kvd.EventsReply.$Properties {
  const { next, skip, wallMs = null, midDelete = null } = body;
  return { next, skip, wallMs, midDelete, events: body.events.map(eventBody), ...head };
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
    ...(body.midDelete && { midDelete: true }),
  };
}

export const EVENT = { read: eventField, write: eventBody };

function eventBody(event: EventItem): kvd.Event.$Properties {
  const { key, revision, record = null, previousRevision, previous = null, wallMs = null } = event;
  const author = event.author === undefined ? null : wordNumber(AUTHOR_KINDS, event.author.kind);
  const principal = event.author?.kind === "principal" ? event.author.id : null;
  const timeLeft = event.timeLeftMs === undefined ? null : event.timeLeftMs + 1;
  const { effectiveRevision = null, effectiveMs = null, previousLeftMs } = event;
  const previousLeft = previousLeftMs === Number.POSITIVE_INFINITY ? NO_TTL : (previousLeftMs ?? -2) + 2;
  return {
    key,
    revision,
    previousRevision,
    record,
    previous,
    wallMs,
    author,
    principal,
    timeLeft,
    effectiveRevision,
    effectiveMs,
    previousLeft: previousLeft || null,
  };
}

function eventField(body: kvd.Event.$Properties): EventItem {
  const event = timedField(body);
  if (!body.previousLeft) return event;
  const left = positiveField(body.previousLeft, "time left");
  return { ...event, previousLeftMs: left === NO_TTL ? Number.POSITIVE_INFINITY : left - 2 };
}

function timedField(body: kvd.Event.$Properties): EventItem {
  const event = changeField(body);
  if (body.effectiveRevision) {
    const effectiveRevision = positiveField(body.effectiveRevision, "effective revision");
    return { ...event, effectiveRevision, effectiveMs: wallMsField(body.effectiveMs ?? 0) };
  }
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

/** A wall-clock time, in integer Unix milliseconds. */
export function wallMsField(value: number): number {
  const wallMs = countField(value, "time");
  return wallMs <= WALL_MS_MAX ? wallMs : malformed(`the time ${wallMs} is out of range`);
}
