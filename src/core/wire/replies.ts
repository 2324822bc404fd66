import type protobuf from "protobufjs/minimal.js";
import { EVENTS_PAGE_MAX, LEASES_REPLY_MAX, LOG_PAGE_SLOTS_MAX, PRINCIPALS_MAX } from "../base/limits.ts";
import { KEY_BYTES } from "../base/seams.ts";
import {
  failureBody,
  failureField,
  type HeadRead,
  type ReplyHead,
  withHead,
} from "./clients/common-fields.ts";
import { EVENT, eventsBody, eventsField } from "./clients/history-fields.ts";
import { rangeField, rangeReplyBody, recordAnswerField, recordBody } from "./clients/key-fields.ts";
import { LEASE, LEASES_REPLY } from "./clients/lease-fields.ts";
import { MEMBERS_VIEW } from "./clients/member-fields.ts";
import { PRINCIPAL } from "./clients/principal-fields.ts";
import { type FreshnessBody, freshnessBody, hasFreshness, withFreshness } from "./clients/read-fields.ts";
import { pongBody, pongField, STATUS } from "./clients/status-fields.ts";
import { KNOWN_STATE, OFFERED_SNAPSHOT, SLOT } from "./clients/storage-fields.ts";
import { RESULT_REPLY, readResultReply } from "./commands/result-fields.ts";
import {
  type Checks,
  converted,
  count,
  declaredMessage,
  each,
  FLAG,
  optional,
  shaped,
  sized,
  slot,
  text,
  unchecked,
} from "./declared-message.ts";
import { bytesField, limitFields } from "./fields.ts";
import { HISTORY_REPORT } from "./history-report.ts";
import { CHUNK_CONTENT } from "./members/snapshot-codec.ts";
import { type Body, encodePayload, MESSAGE_TYPE, type PayloadReader } from "./payload.ts";
import type { AnswerOf, Freshness, Reply, ReplyBody } from "./reply-messages.ts";
import { kvd } from "./schema.generated.js";

/** Maximum number of fields in a reply, excluding list items. */
const OTHER_FIELDS_MAX = { events: 10, log: 9, read: 11 } as const;

/** The codec for one kind of reply. */
interface Declaration<Answer> extends PayloadReader<Reply> {
  /** Encodes the reply into a new buffer. */
  encode(head: ReplyHead, answer: Answer, freshness: Freshness | undefined): Uint8Array;
}

/** A generated message type. */
interface Message<Properties, Decoded> extends Body<Properties> {
  decode(reader: protobuf.Reader): Decoded;
}

/** Declares a reply with hand-written `toBody` and `fromBody` converters. */
function handWritten<Answer extends ReplyBody, Properties, Decoded extends HeadRead>(
  type: number,
  message: Message<Properties, Decoded>,
  toBody: (head: ReplyHead, answer: Answer, freshness: FreshnessBody) => NoInfer<Properties>,
  fromBody: (body: NoInfer<Decoded>) => NoInfer<Answer>,
): Declaration<Answer> {
  return {
    type,
    encode: (head, answer, freshness) =>
      encodePayload(type, message, toBody(head, answer, freshnessBody(freshness))),
    read(reader) {
      const body = message.decode(reader);
      return hasFreshness(body) ? withFreshness(body, fromBody(body)) : withHead(body, fromBody(body));
    },
  };
}

/** Declares a reply, with a validator for each field. */
function declared<Answer extends ReplyBody, Properties extends object>(
  type: number,
  message: Message<Properties, NoInfer<Properties> & HeadRead>,
  checks: NoInfer<Checks<Properties, Answer>>,
): Declaration<Answer> {
  const { read, write } = declaredMessage<Properties, Answer>(checks);
  return handWritten(
    type,
    message,
    (head, answer: Answer, freshness) => Object.assign(write(answer), head, freshness),
    read,
  );
}

/** Refuses a reply with more than `fieldsMax` fields before it is decoded, which bounds memory. */
function bounded<Answer>(fieldsMax: number, declaration: Declaration<Answer>): Declaration<Answer> {
  return {
    ...declaration,
    read(reader) {
      limitFields(reader, fieldsMax);
      return declaration.read(reader);
    },
  };
}

const TYPE = MESSAGE_TYPE;

/** The codec of each reply. Nodes and clients both use this table. */
export const REPLIES: { readonly [Kind in ReplyBody["kind"]]: Declaration<AnswerOf<Kind>> } = {
  // The fields of a result depend on the operation, so it has no generated codec.
  result: {
    type: TYPE.resultReply,
    encode: (head, answer) => encodePayload(TYPE.resultReply, RESULT_REPLY, { head, answer }),
    read: (reader) => withHead(...readResultReply(reader)),
  },
  failure: handWritten(
    TYPE.failureReply,
    kvd.FailureReply,
    (head, { failure }) => failureBody(head, failure),
    (body) => ({ kind: "failure", failure: failureField(body) }),
  ),
  record: handWritten(TYPE.recordReply, kvd.RecordReply, recordBody, recordAnswerField),
  range: handWritten(TYPE.rangeReply, kvd.RangeReply, rangeReplyBody, rangeField),
  floor: declared(TYPE.floorReply, kvd.FloorReply, {
    kind: () => "floor",
    floor: count("floor"),
    compacted: count("revision"),
  }),
  leases: bounded(
    LEASES_REPLY_MAX + OTHER_FIELDS_MAX.read,
    declared(TYPE.leasesReply, LEASES_REPLY, {
      kind: () => "leases",
      leases: each(LEASE),
      encoded: optional(() => undefined),
      more: unchecked,
    }),
  ),
  principals: bounded(
    2 * PRINCIPALS_MAX + OTHER_FIELDS_MAX.read,
    declared(TYPE.principalsReply, kvd.PrincipalsReply, {
      kind: () => "principals",
      principals: each(PRINCIPAL),
    }),
  ),
  events: bounded(
    EVENTS_PAGE_MAX + OTHER_FIELDS_MAX.events,
    handWritten(TYPE.eventsReply, kvd.EventsReply, eventsBody, eventsField),
  ),
  history: bounded(
    EVENTS_PAGE_MAX + OTHER_FIELDS_MAX.events,
    declared(TYPE.historyReply, kvd.HistoryReply, {
      kind: () => "history",
      events: each(EVENT),
      more: unchecked,
      nextKey: optional(bytesField),
    }),
  ),
  log: bounded(
    LOG_PAGE_SLOTS_MAX + OTHER_FIELDS_MAX.log,
    declared(TYPE.logReply, kvd.LogReply, {
      kind: () => "log",
      firstKept: slot("first slot kept"),
      chosen: slot("chosen watermark"),
      end: slot("end"),
      next: slot("next slot"),
      slots: each(SLOT),
    }),
  ),
  pong: handWritten(TYPE.pongReply, kvd.PongReply, pongBody, pongField),
  members: declared(TYPE.membersReply, kvd.MembersReply, {
    kind: () => "members",
    view: converted(MEMBERS_VIEW.read, MEMBERS_VIEW.write),
  }),
  "state-hash": declared(TYPE.stateHashReply, kvd.StateHashReply, {
    kind: () => "state-hash",
    watermark: slot("watermark"),
    at: slot("requested watermark"),
    state: KNOWN_STATE,
    isScrubbing: FLAG,
    isUnverified: FLAG,
  }),
  snapshot: declared(TYPE.snapshotReply, kvd.SnapshotReply, {
    kind: () => "snapshot",
    offered: OFFERED_SNAPSHOT,
  }),
  chunk: declared(TYPE.chunkReply, kvd.ChunkReply, { kind: () => "chunk", content: CHUNK_CONTENT }),
  status: declared(TYPE.statusReply, kvd.StatusReply, {
    kind: () => "status",
    status: converted(STATUS.read, STATUS.write),
  }),
  shards: declared(TYPE.shardsReply, kvd.ShardsReply, { kind: () => "shards", content: bytesField }),
  report: declared(TYPE.reportReply, kvd.ReportReply, { kind: () => "report", content: bytesField }),
  "handed-over": declared(TYPE.handedOverReply, kvd.HandedOverReply, {
    kind: () => "handed-over",
    to: text("name"),
  }),
  shortening: declared(TYPE.shorteningReply, kvd.ShorteningReply, {
    kind: () => "shortening",
    below: slot("below"),
  }),
  age: declared(TYPE.ageReply, kvd.AgeReply, {
    kind: () => "age",
    last: count("last"),
    history: optional(shaped(HISTORY_REPORT)),
  }),
  "keys-changed": declared(TYPE.keysChangedReply, kvd.KeysChangedReply, {
    kind: () => "keys-changed",
    publicKey: sized("public key", KEY_BYTES),
    certificates: optional(unchecked<string>),
  }),
};

/** Returns the declaration for a reply's kind. */
export function replyDeclarationOf(body: ReplyBody): Declaration<ReplyBody> {
  return REPLIES[body.kind] as Declaration<ReplyBody>;
}
