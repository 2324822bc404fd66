import type protobuf from "protobufjs/minimal.js";
import { bytesField, malformed } from "../fields.ts";
import { decodeBytes, encodePayload, MESSAGE_TYPE } from "../payload.ts";
import type { Request, Routing } from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import { wallMsField } from "./history-fields.ts";

/** Wraps the payload of a point-in-time read. Other requests are unchanged. */
export function atPayload(request: Uint8Array, { atMs }: Routing): Uint8Array {
  if (atMs === undefined) return request;
  return encodePayload(MESSAGE_TYPE.atRequest, kvd.AtRequest, { wallMs: atMs, request });
}

/** The inverse of `atPayload`. `read` decodes the inner request. */
export function readAt(reader: protobuf.Reader, read: (reader: protobuf.Reader) => Request): Request {
  const body = kvd.AtRequest.decode(reader);
  const request = decodeBytes(bytesField(body.request), read);
  if (typeof request === "string") return malformed(request);
  const isOfPresent =
    request.kind === "watch"
      ? request.from === 0
      : (request.kind === "get" || request.kind === "range") && request.revision === undefined;
  if (!isOfPresent) return malformed("only gets, ranges and watches without a revision accept a timestamp");
  return Object.assign(request, { atMs: wallMsField(body.wallMs) });
}
