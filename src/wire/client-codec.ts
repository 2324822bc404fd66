import type protobuf from "protobufjs/minimal.js";
import { unreachable } from "../base/assert.ts";
import { LEASES_PAGE_MAX, PRINCIPALS_MAX } from "../base/limits.ts";
import { KEY_BYTES } from "../base/seams.ts";
import { eventsBody, historyBody, readEvents, readHistoryReply } from "./clients/event-fields.ts";
import { freshnessBody } from "./clients/freshness-fields.ts";
import { hashBody, hashField } from "./clients/hash-fields.ts";
import { leaseBody, leaseField } from "./clients/lease-fields.ts";
import { logBody, readLog } from "./clients/log-fields.ts";
import { membersBody, membersField } from "./clients/member-fields.ts";
import { principalBody, principalField } from "./clients/principal-fields.ts";
import {
  failureBody,
  failureField,
  itemBody,
  itemField,
  pongBody,
  pongField,
  type ReplyHead,
  recordAnswerField,
  recordBody,
  withFreshness,
  withHead,
} from "./clients/reply-fields.ts";
import { readRouted, routedPayload } from "./clients/shard-codec.ts";
import { chunkBody, chunkField, snapshotBody, snapshotField } from "./clients/snapshot-reply-fields.ts";
import { statusBody, statusField } from "./clients/status-fields.ts";
import { RESULT_REPLY, readResultReply } from "./commands/result-fields.ts";
import { readFastReply, writeFastReply } from "./fast-path/fast-replies.ts";
import { readFastRequest, writeFastRequest } from "./fast-path/fast-requests.ts";
import {
  bytesField,
  countField,
  malformed,
  refuseCrowded,
  sizedField,
  slotField,
  textField,
} from "./fields.ts";
import { NAME_CHARACTERS_MAX } from "./leader-hint.ts";
import { decodeBytes, encodePayload, MESSAGE_TYPE } from "./payload.ts";
import type { Reply } from "./reply-messages.ts";
import type { Request } from "./request-messages.ts";
import { declarationOf, REQUESTS } from "./requests.ts";
import { kvd } from "./schema.generated.js";

/** Fields of a reply besides its items. */
const REPLY_FIELDS_MAX = 11;

/** The payload of a client's request. */
export function encodeRequest(request: Request): Uint8Array {
  return routedPayload(writeFastRequest(request) ?? declarationOf(request).encode(request), request);
}

/**
 * Decodes a request, whose arrays are views of `payload`, or says why it is malformed. Never throws. The node checks
 * the sizes of keys later, so that it can name the limit in its answer.
 */
export function decodeRequest(payload: Uint8Array): Request | string {
  return readFastRequest(payload) ?? decodeAnyRequest(payload);
}

export function decodeAnyRequest(payload: Uint8Array): Request | string {
  if (payload[0] !== MESSAGE_TYPE.groupRequest) return decodeBytes(payload, readRequest);
  return decodeBytes(payload, (reader) => readRouted(reader.skip(1), readRequest));
}

/** Indexed by the type of the request. */
const READERS: ((reader: protobuf.Reader) => Request)[] = [];
for (const { type, read } of Object.values(REQUESTS)) READERS[type] = read;

function readRequest(reader: protobuf.Reader): Request {
  const type = reader.uint32();
  const read = READERS[type] ?? malformed(`message type ${type} is not a request`);
  return read(reader);
}

/** The payload of a reply. */
export function encodeReply(reply: Reply): Uint8Array {
  return writeFastReply(reply) ?? encodeAnyReply(reply);
}

/** Like `encodeReply`, always with the generated code. */
export function encodeAnyReply(reply: Reply): Uint8Array {
  const { id, body, applied, revision, leader, servedBy } = reply;
  const head: ReplyHead = { id, applied, revision, servedBy, leader: leader ?? null };
  switch (body.kind) {
    case "result":
      return encodePayload(MESSAGE_TYPE.resultReply, RESULT_REPLY, { head, answer: body });
    case "record":
      return encodePayload(
        MESSAGE_TYPE.recordReply,
        kvd.RecordReply,
        recordBody(head, body, freshnessBody(reply.freshness)),
      );
    case "range": {
      const { items, more } = body;
      return encodePayload(MESSAGE_TYPE.rangeReply, kvd.RangeReply, {
        ...head,
        ...freshnessBody(reply.freshness),
        more,
        items: items.map(itemBody),
        nextKey: body.nextKey ?? null,
      });
    }
    case "leases": {
      const { leases, more } = body;
      return encodePayload(MESSAGE_TYPE.leasesReply, kvd.LeasesReply, {
        ...head,
        ...freshnessBody(reply.freshness),
        more,
        leases: leases.map(leaseBody),
      });
    }
    case "principals": {
      const principals = body.principals.map(principalBody);
      return encodePayload(MESSAGE_TYPE.principalsReply, kvd.PrincipalsReply, {
        ...head,
        ...freshnessBody(reply.freshness),
        principals,
      });
    }
    case "events":
      return encodePayload(MESSAGE_TYPE.eventsReply, kvd.EventsReply, eventsBody(head, body));
    case "history":
      return encodePayload(MESSAGE_TYPE.historyReply, kvd.HistoryReply, historyBody(head, body));
    case "status":
      return encodePayload(MESSAGE_TYPE.statusReply, kvd.StatusReply, {
        ...head,
        ...statusBody(body.status),
      });
    case "shards":
      return encodePayload(MESSAGE_TYPE.shardsReply, kvd.ShardsReply, { ...head, content: body.content });
    case "pong":
      return encodePayload(MESSAGE_TYPE.pongReply, kvd.PongReply, pongBody(head, body));
    case "handed-over":
      return encodePayload(MESSAGE_TYPE.handedOverReply, kvd.HandedOverReply, { ...head, to: body.to });
    case "shortening":
      return encodePayload(MESSAGE_TYPE.shorteningReply, kvd.ShorteningReply, { ...head, below: body.below });
    case "age":
      return encodePayload(MESSAGE_TYPE.ageReply, kvd.AgeReply, { ...head, last: body.last });
    case "log":
      return encodePayload(MESSAGE_TYPE.logReply, kvd.LogReply, logBody(head, body));
    case "state-hash":
      return encodePayload(MESSAGE_TYPE.stateHashReply, kvd.StateHashReply, hashBody(head, body));
    case "snapshot":
      return encodePayload(MESSAGE_TYPE.snapshotReply, kvd.SnapshotReply, snapshotBody(head, body));
    case "chunk":
      return encodePayload(MESSAGE_TYPE.chunkReply, kvd.ChunkReply, chunkBody(head, body));
    case "members":
      return encodePayload(MESSAGE_TYPE.membersReply, kvd.MembersReply, membersBody(head, body));
    case "keys-changed":
      return encodePayload(MESSAGE_TYPE.keysChangedReply, kvd.KeysChangedReply, {
        ...head,
        publicKey: body.publicKey,
      });
    case "failure":
      return encodePayload(MESSAGE_TYPE.failureReply, kvd.FailureReply, failureBody(head, body.failure));
    default:
      return unreachable(body);
  }
}

/** Decodes a reply, whose arrays are views of `payload`, or says why it is malformed. Never throws. */
export function decodeReply(payload: Uint8Array): Reply | string {
  return readFastReply(payload) ?? decodeAnyReply(payload);
}

export function decodeAnyReply(payload: Uint8Array): Reply | string {
  return decodeBytes(payload, readReply);
}

function readReply(reader: protobuf.Reader): Reply {
  const type = reader.uint32();
  switch (type) {
    case MESSAGE_TYPE.resultReply:
      return withHead(...readResultReply(reader));
    case MESSAGE_TYPE.recordReply: {
      const body = kvd.RecordReply.decode(reader);
      return withFreshness(body, recordAnswerField(body));
    }
    case MESSAGE_TYPE.rangeReply: {
      const body = kvd.RangeReply.decode(reader);
      const next = body.nextKey.length === 0 ? {} : { nextKey: body.nextKey };
      return withFreshness(body, {
        kind: "range",
        items: body.items.map(itemField),
        more: body.more,
        ...next,
      });
    }
    case MESSAGE_TYPE.shardsReply: {
      const body = kvd.ShardsReply.decode(reader);
      return withHead(body, { kind: "shards", content: bytesField(body.content) });
    }
    case MESSAGE_TYPE.statusReply: {
      const body = kvd.StatusReply.decode(reader);
      return withHead(body, { kind: "status", status: statusField(body) });
    }
    case MESSAGE_TYPE.pongReply: {
      const body = kvd.PongReply.decode(reader);
      return withHead(body, pongField(body));
    }
    case MESSAGE_TYPE.handedOverReply: {
      const body = kvd.HandedOverReply.decode(reader);
      return withHead(body, { kind: "handed-over", to: textField(body.to, NAME_CHARACTERS_MAX, "name") });
    }
    case MESSAGE_TYPE.failureReply: {
      const body = kvd.FailureReply.decode(reader);
      return withHead(body, { kind: "failure", failure: failureField(body) });
    }
    case MESSAGE_TYPE.leasesReply: {
      refuseCrowded(reader, LEASES_PAGE_MAX + REPLY_FIELDS_MAX);
      const body = kvd.LeasesReply.decode(reader);
      return withFreshness(body, { kind: "leases", leases: body.leases.map(leaseField), more: body.more });
    }
    case MESSAGE_TYPE.principalsReply: {
      refuseCrowded(reader, 2 * PRINCIPALS_MAX + REPLY_FIELDS_MAX);
      const body = kvd.PrincipalsReply.decode(reader);
      return withFreshness(body, { kind: "principals", principals: body.principals.map(principalField) });
    }
    case MESSAGE_TYPE.shorteningReply: {
      const body = kvd.ShorteningReply.decode(reader);
      return withHead(body, { kind: "shortening", below: slotField(body.below, "below") });
    }
    case MESSAGE_TYPE.ageReply: {
      const body = kvd.AgeReply.decode(reader);
      return withHead(body, { kind: "age", last: countField(body.last, "last") });
    }
    case MESSAGE_TYPE.logReply:
      return withHead(...readLog(reader));
    case MESSAGE_TYPE.stateHashReply: {
      const body = kvd.StateHashReply.decode(reader);
      return withHead(body, hashField(body));
    }
    case MESSAGE_TYPE.snapshotReply: {
      const body = kvd.SnapshotReply.decode(reader);
      return withHead(body, snapshotField(body));
    }
    case MESSAGE_TYPE.chunkReply: {
      const body = kvd.ChunkReply.decode(reader);
      return withHead(body, chunkField(body));
    }
    case MESSAGE_TYPE.membersReply: {
      const body = kvd.MembersReply.decode(reader);
      return withHead(body, membersField(body));
    }
    case MESSAGE_TYPE.keysChangedReply: {
      const body = kvd.KeysChangedReply.decode(reader);
      const publicKey = sizedField(body.publicKey, KEY_BYTES, "public key");
      return withHead(body, { kind: "keys-changed", publicKey });
    }
    case MESSAGE_TYPE.eventsReply:
      return withHead(...readEvents(reader));
    case MESSAGE_TYPE.historyReply:
      return withHead(...readHistoryReply(reader));
    default:
      return malformed(`message type ${type} is not a reply`);
  }
}
