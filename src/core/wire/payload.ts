import protobuf from "protobufjs/minimal.js";
import { MESSAGE_BYTES_MAX } from "../base/limits.ts";
import { MalformedError, malformed } from "./fields.ts";
import { GatheringWriter } from "./gathering-writer.ts";

/** Payload type bytes, as listed at the top of kvd.proto. */
export const MESSAGE_TYPE = {
  prepare: 1,
  promise: 2,
  reject: 3,
  accept: 4,
  accepted: 5,
  heartbeat: 6,
  "heartbeat-ack": 7,
  "pre-vote": 8,
  "pre-vote-reply": 9,
  fetch: 10,
  chosen: 11,
  "hand-over": 12,
  "read-index": 13,
  "read-index-reply": 14,
  health: 19,
  "snapshot-ask": 20,
  "snapshot-offer": 21,
  "chunk-ask": 22,
  chunk: 23,
  rest: 24,
  shrinking: 25,
  alarms: 26,
  survey: 27,
  "lead-moved": 28,
  membership: 29,
  sideLogRequest: 31,
  mutateRequest: 32,
  getRequest: 33,
  rangeRequest: 34,
  statusRequest: 35,
  pingRequest: 36,
  handOverRequest: 37,
  leasesRequest: 38,
  watchRequest: 39,
  historyRequest: 40,
  cancelRequest: 41,
  copyPageRequest: 42,
  atRequest: 43,
  loadRequest: 44,
  floorRequest: 45,
  measureRequest: 46,
  standRequest: 47,
  principalsRequest: 48,
  snapshotRequest: 49,
  chunkRequest: 50,
  shortenLogRequest: 51,
  ageRequest: 52,
  groupRequest: 53,
  mapRequest: 54,
  recordingRequest: 55,
  membersRequest: 56,
  changeMembersRequest: 57,
  logRequest: 58,
  stateHashRequest: 59,
  refetchRequest: 60,
  changeKeysRequest: 61,
  auditRequest: 62,
  backupRequest: 63,
  resultReply: 64,
  recordReply: 65,
  rangeReply: 66,
  statusReply: 67,
  pongReply: 68,
  handedOverReply: 69,
  failureReply: 70,
  leasesReply: 71,
  eventsReply: 72,
  historyReply: 73,
  floorReply: 79,
  principalsReply: 80,
  snapshotReply: 81,
  chunkReply: 82,
  shorteningReply: 83,
  ageReply: 84,
  shardsReply: 85,
  membersReply: 88,
  logReply: 90,
  stateHashReply: 91,
  keysChangedReply: 92,
  reportReply: 93,
  peerHello: 96,
  clientHello: 97,
  welcome: 98,
  refused: 99,
} as const;

export type PayloadKind =
  | "peer"
  | "health"
  | "snapshot"
  | "rest"
  | "shrinking"
  | "alarms"
  | "survey"
  | "lead-moved"
  | "membership"
  | "request"
  | "reply";

/** Selects the codec by the payload's first byte. Returns undefined for an unknown type. */
export function payloadKind(payload: Uint8Array): PayloadKind | undefined {
  const type = payload[0] ?? 0;
  if (type >= MESSAGE_TYPE.prepare && type <= MESSAGE_TYPE["read-index-reply"]) return "peer";
  if (type >= MESSAGE_TYPE["snapshot-ask"] && type <= MESSAGE_TYPE.chunk) return "snapshot";
  if (type === MESSAGE_TYPE.rest) return "rest";
  if (type === MESSAGE_TYPE.shrinking) return "shrinking";
  if (type === MESSAGE_TYPE.alarms) return "alarms";
  if (type === MESSAGE_TYPE.survey) return "survey";
  if (type === MESSAGE_TYPE["lead-moved"]) return "lead-moved";
  if (type === MESSAGE_TYPE.membership) return "membership";
  if (type >= MESSAGE_TYPE.sideLogRequest && type <= MESSAGE_TYPE.backupRequest) return "request";
  if (type >= MESSAGE_TYPE.resultReply && type <= MESSAGE_TYPE.reportReply) return "reply";
  if (type === MESSAGE_TYPE.health) return "health";
  return undefined;
}

/** The part of a generated message type that kvd uses. */
export interface Body<Properties> {
  encode(message: Properties, writer: protobuf.Writer): protobuf.Writer;
}

/** Reads the payloads of one type. */
export interface PayloadReader<Made> {
  /** The first byte of the payload. */
  readonly type: number;
  /** Decodes the rest of the payload. Throws MalformedError. */
  read(reader: protobuf.Reader): Made;
}

export interface PayloadCodec<Made> extends PayloadReader<Made> {
  encode(made: Made): Uint8Array;
}

/** Dispatches a payload to a codec by its first byte. `expected` describes the valid types in the error message. */
export function readerByType<Made>(
  codecs: readonly PayloadReader<Made>[],
  expected: string,
): PayloadReader<Made>["read"] {
  const readers: PayloadReader<Made>["read"][] = [];
  for (const { type, read } of codecs) readers[type] = read;
  return (reader) => {
    const type = reader.uint32();
    const read = readers[type] ?? malformed(`message type ${type} is not ${expected}`);
    return read(reader);
  };
}

// All messages share this writer, so its buffer has to grow only once.
const writer = new GatheringWriter();

/** Encodes a message, prefixed with its type byte. Do not modify the result, which may alias a nested message. */
export function encodePayload<Properties>(
  type: number,
  body: Body<Properties>,
  message: Properties,
): Uint8Array {
  writer.reset();
  writer.uint32(type);
  return body.encode(message, writer).finish();
}

/** Like `encodePayload`, without a type byte. */
export function encodeBody<Properties>(body: Body<Properties>, message: Properties): Uint8Array {
  writer.reset();
  return body.encode(message, writer).finish();
}

/** Like `encodeBody`, but a large result is lent (`lent-bytes.ts`). */
export function encodeLentBody<Properties>(body: Body<Properties>, message: Properties): Uint8Array {
  writer.reset();
  body.encode(message, writer);
  return writer.finishLent();
}

/**
 * Runs a decoder over untrusted bytes. Returns its value, whose arrays may be views of `bytes`, or a short reason.
 * Never throws.
 */
export function decodeBytes<T extends object>(
  bytes: Uint8Array,
  decode: (reader: protobuf.Reader) => T,
): T | string {
  if (bytes.length > MESSAGE_BYTES_MAX) return `${bytes.length} bytes are more than ${MESSAGE_BYTES_MAX}`;
  try {
    return decode(new protobuf.Reader(bytes));
  } catch (error) {
    // The protobuf reader throws generic errors for truncated input, invalid tags and invalid text.
    return error instanceof MalformedError ? error.message : `not protobuf: ${String(error)}`;
  }
}
