import type protobuf from "protobufjs/minimal.js";
import { EVENTS_PAGE_MAX, LEASES_PAGE_MAX, LOG_PAGE_SLOTS_MAX, PRINCIPALS_MAX } from "../base/limits.ts";
import { KEY_BYTES } from "../base/seams.ts";
import {
  failureBody,
  failureField,
  type HeadRead,
  type ReplyHead,
  withHead,
} from "./clients/common-fields.ts";
import { eventsBody, eventsField, historyField, historyReplyBody } from "./clients/history-fields.ts";
import { rangeField, rangeReplyBody, recordAnswerField, recordBody } from "./clients/key-fields.ts";
import { leasesField, leasesReplyBody } from "./clients/lease-fields.ts";
import { membersBody, membersField } from "./clients/member-fields.ts";
import { principalsField, principalsReplyBody } from "./clients/principal-fields.ts";
import { type FreshnessBody, freshnessBody, withFreshness } from "./clients/read-fields.ts";
import { pongBody, pongField, STATUS } from "./clients/status-fields.ts";
import {
  chunkBody,
  chunkField,
  hashBody,
  hashField,
  logBody,
  logField,
  snapshotBody,
  snapshotField,
} from "./clients/storage-fields.ts";
import { RESULT_REPLY, readResultReply } from "./commands/result-fields.ts";
import { bytesField, countField, limitFields, sizedField, slotField, textField } from "./fields.ts";
import { NAME_CHARACTERS_MAX } from "./leader-hint.ts";
import { type Body, encodePayload, MESSAGE_TYPE } from "./payload.ts";
import type { AnswerOf, Freshness, Reply, ReplyBody } from "./reply-messages.ts";
import { kvd } from "./schema.generated.js";

/** Fields of a reply besides the items of its list. */
const OTHER_FIELDS_MAX = { events: 10, log: 9, read: 11 } as const;

/** How one kind of reply is written and read. */
interface Declaration<Answer> {
  /** The first byte of the payload. */
  readonly type: number;
  /** The payload, in memory of its own. */
  encode(head: ReplyHead, answer: Answer, freshness: Freshness | undefined): Uint8Array;
  /** Reads what follows the first byte; throws MalformedError. */
  read(reader: protobuf.Reader): Reply;
}

/** A generated message type. */
interface Message<Properties, Decoded> extends Body<Properties> {
  decode(reader: protobuf.Reader): Decoded;
}

/** Declares a reply that `toBody` converts to its message, and `fromBody` back. */
function reply<Answer extends ReplyBody, Properties, Decoded extends HeadRead>(
  type: number,
  message: Message<Properties, Decoded>,
  toBody: (head: ReplyHead, answer: Answer) => NoInfer<Properties>,
  fromBody: (body: NoInfer<Decoded>) => NoInfer<Answer>,
): Declaration<Answer> {
  return {
    type,
    encode: (head, answer) => encodePayload(type, message, toBody(head, answer)),
    read(reader) {
      const body = message.decode(reader);
      return withHead(body, fromBody(body));
    },
  };
}

/** Like `reply`, for a reply that also says how fresh it is. */
function freshReply<Answer extends ReplyBody, Properties, Decoded extends HeadRead & FreshnessBody>(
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
      return withFreshness(body, fromBody(body));
    },
  };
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
  failure: reply(
    TYPE.failureReply,
    kvd.FailureReply,
    (head, { failure }) => failureBody(head, failure),
    (body) => ({ kind: "failure", failure: failureField(body) }),
  ),
  record: freshReply(TYPE.recordReply, kvd.RecordReply, recordBody, recordAnswerField),
  range: freshReply(TYPE.rangeReply, kvd.RangeReply, rangeReplyBody, rangeField),
  floor: freshReply(
    TYPE.floorReply,
    kvd.FloorReply,
    (head, { floor, compacted }, freshness) => ({ ...head, ...freshness, floor, compacted }),
    ({ floor, compacted }) => ({
      kind: "floor",
      floor: countField(floor, "floor"),
      compacted: countField(compacted, "revision"),
    }),
  ),
  leases: bounded(
    LEASES_PAGE_MAX + OTHER_FIELDS_MAX.read,
    freshReply(TYPE.leasesReply, kvd.LeasesReply, leasesReplyBody, leasesField),
  ),
  principals: bounded(
    2 * PRINCIPALS_MAX + OTHER_FIELDS_MAX.read,
    freshReply(TYPE.principalsReply, kvd.PrincipalsReply, principalsReplyBody, principalsField),
  ),
  events: bounded(
    EVENTS_PAGE_MAX + OTHER_FIELDS_MAX.events,
    reply(TYPE.eventsReply, kvd.EventsReply, eventsBody, eventsField),
  ),
  history: bounded(
    EVENTS_PAGE_MAX + OTHER_FIELDS_MAX.events,
    reply(TYPE.historyReply, kvd.HistoryReply, historyReplyBody, historyField),
  ),
  log: bounded(
    LOG_PAGE_SLOTS_MAX + OTHER_FIELDS_MAX.log,
    reply(TYPE.logReply, kvd.LogReply, logBody, logField),
  ),
  pong: reply(TYPE.pongReply, kvd.PongReply, pongBody, pongField),
  members: reply(TYPE.membersReply, kvd.MembersReply, membersBody, membersField),
  "state-hash": reply(TYPE.stateHashReply, kvd.StateHashReply, hashBody, hashField),
  snapshot: reply(TYPE.snapshotReply, kvd.SnapshotReply, snapshotBody, snapshotField),
  chunk: reply(TYPE.chunkReply, kvd.ChunkReply, chunkBody, chunkField),
  status: reply(
    TYPE.statusReply,
    kvd.StatusReply,
    (head, { status }) => ({ ...STATUS.write(status), ...head }),
    (body) => ({ kind: "status", status: Object.assign({ leader: undefined }, STATUS.read(body)) }),
  ),
  shards: reply(
    TYPE.shardsReply,
    kvd.ShardsReply,
    (head, { content }) => ({ ...head, content }),
    ({ content }) => ({ kind: "shards", content: bytesField(content) }),
  ),
  report: reply(
    TYPE.reportReply,
    kvd.ReportReply,
    (head, { content }) => ({ ...head, content }),
    ({ content }) => ({ kind: "report", content: bytesField(content) }),
  ),
  "handed-over": reply(
    TYPE.handedOverReply,
    kvd.HandedOverReply,
    (head, { to }) => ({ ...head, to }),
    ({ to }) => ({ kind: "handed-over", to: textField(to, NAME_CHARACTERS_MAX, "name") }),
  ),
  shortening: reply(
    TYPE.shorteningReply,
    kvd.ShorteningReply,
    (head, { below }) => ({ ...head, below }),
    ({ below }) => ({ kind: "shortening", below: slotField(below, "below") }),
  ),
  age: reply(
    TYPE.ageReply,
    kvd.AgeReply,
    (head, { last }) => ({ ...head, last }),
    ({ last }) => ({ kind: "age", last: countField(last, "last") }),
  ),
  "keys-changed": reply(
    TYPE.keysChangedReply,
    kvd.KeysChangedReply,
    (head, { publicKey, certificates = "" }) => ({ ...head, publicKey, certificates }),
    ({ publicKey, certificates }) => ({
      kind: "keys-changed",
      publicKey: sizedField(publicKey, KEY_BYTES, "public key"),
      ...(certificates !== "" && { certificates }),
    }),
  ),
};

/** The declaration of a reply's kind. */
export function replyDeclarationOf(body: ReplyBody): Declaration<ReplyBody> {
  return REPLIES[body.kind] as Declaration<ReplyBody>;
}
