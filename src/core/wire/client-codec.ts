import type protobuf from "protobufjs/minimal.js";
import { atPayload, readAt } from "./clients/at-codec.ts";
import type { ReplyHead } from "./clients/common-fields.ts";
import { readRouted, routedPayload } from "./clients/shard-codec.ts";
import { readFastReply, writeFastReply } from "./fast-path/fast-replies.ts";
import { readFastRequest, writeFastRequest } from "./fast-path/fast-requests.ts";
import { decodeBytes, MESSAGE_TYPE, readerByType } from "./payload.ts";
import { REPLIES, replyDeclarationOf } from "./replies.ts";
import type { Reply } from "./reply-messages.ts";
import type { Request } from "./request-messages.ts";
import { declarationOf, REQUESTS } from "./requests.ts";

const readQuestion = readerByType<Request>(Object.values(REQUESTS), "a request");
const readReply = readerByType<Reply>(Object.values(REPLIES), "a reply");

/** Encodes a client request. */
export function encodeRequest(request: Request): Uint8Array {
  const payload = writeFastRequest(request) ?? declarationOf(request).encode(request);
  return routedPayload(atPayload(payload, request), request);
}

/**
 * Decodes a request, whose arrays are views of `payload`, or returns a parse error. Never throws. Key sizes are
 * validated later, so that the response can state the limit.
 */
export function decodeRequest(payload: Uint8Array): Request | string {
  return readFastRequest(payload) ?? decodeAnyRequest(payload);
}

export function decodeAnyRequest(payload: Uint8Array): Request | string {
  if (payload[0] !== MESSAGE_TYPE.groupRequest) return decodeBytes(payload, readRequest);
  return decodeBytes(payload, (reader) => readRouted(reader.skip(1), readRequest));
}

function readRequest(reader: protobuf.Reader): Request {
  if (reader.buf[reader.pos] === MESSAGE_TYPE.atRequest) return readAt(reader.skip(1), readQuestion);
  return readQuestion(reader);
}

/** Encodes a reply. */
export function encodeReply(reply: Reply): Uint8Array {
  return writeFastReply(reply) ?? encodeAnyReply(reply);
}

/** Like `encodeReply`, always with the generated code. */
export function encodeAnyReply(reply: Reply): Uint8Array {
  const { id, body, applied, revision, leader, servedBy } = reply;
  const head: ReplyHead = { id, applied, revision, servedBy, leader: leader ?? null };
  return replyDeclarationOf(body).encode(head, body, reply.freshness);
}

/** Decodes a reply, whose arrays are views of `payload`, or returns a parse error. Never throws. */
export function decodeReply(payload: Uint8Array): Reply | string {
  return readFastReply(payload) ?? decodeAnyReply(payload);
}

export function decodeAnyReply(payload: Uint8Array): Reply | string {
  return decodeBytes(payload, readReply);
}
