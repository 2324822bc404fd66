import { copyBytes, EMPTY_BYTES, hasBytesAt } from "../../base/bytes.ts";
import type { Slot } from "../../base/ids.ts";
import { put } from "../../kv/operations/put.ts";
import { withHead } from "../clients/common-fields.ts";
import { decodeBytes, encodeBody, MESSAGE_TYPE } from "../payload.ts";
import type { Reply, ReplyBody } from "../reply-messages.ts";
import { kvd } from "../schema.generated.js";
import { FastReader } from "./fast-reader.ts";
import { FAST_WRITER } from "./fast-writer.ts";

// The common put response. The encoder and decoder return undefined for anything else.

/** Numbers and wire types of the fields in kvd.proto. */
const HEAD = { id: 9, applied: 17, revision: 25, servedBy: 34, leader: 42 } as const;
const RESULT = { kind: 48, revision: 57, createRevision: 65, version: 73 } as const;

/**
 * The node names in a reply's head, and their encoding. They rarely change, so the reader and writer each cache them.
 */
interface Names extends Pick<Reply, "servedBy" | "leader"> {
  readonly encoded: Uint8Array;
}

let written: Names = { servedBy: "", leader: undefined, encoded: EMPTY_BYTES };
let read = written;

/** Writes the same bytes as `encodeAnyReply`. */
export function writeFastReply({
  id,
  body,
  applied,
  revision,
  servedBy,
  leader,
}: Reply): Uint8Array | undefined {
  if (body.kind !== "result" || body.repeated === true) return undefined;
  const { result } = body;
  if (result.kind !== "put" || result.previous !== undefined) return undefined;
  if (servedBy !== written.servedBy || leader !== written.leader)
    written = { servedBy, leader, encoded: encodeBody(kvd.PongReply, { servedBy, leader: leader ?? null }) };
  return FAST_WRITER.begin(written.encoded.length)
    .byte(MESSAGE_TYPE.resultReply)
    .double(HEAD.id, id)
    .double(HEAD.applied, applied)
    .double(HEAD.revision, revision)
    .raw(written.encoded)
    .byte(RESULT.kind)
    .byte(put.resultType)
    .double(RESULT.revision, result.revision)
    .double(RESULT.createRevision, result.createRevision)
    .double(RESULT.version, result.version)
    .finish();
}

export function readFastReply(payload: Uint8Array): Reply | undefined {
  if (payload[0] !== MESSAGE_TYPE.resultReply) return undefined;
  const reader = new FastReader(payload, 1);
  const id = reader.count(HEAD.id);
  const applied = reader.count(HEAD.applied) as Slot;
  const revision = reader.count(HEAD.revision);
  const names = readNames(reader);
  const body = readPutResult(reader);
  if (names === undefined || body === undefined || !reader.isWhole) return undefined;
  return { id, body, applied, revision, leader: names.leader, servedBy: names.servedBy };
}

function readNames(reader: FastReader): Names | undefined {
  const { bytes, at: start } = reader;
  reader.at = Math.max(reader.enter(HEAD.servedBy), reader.at);
  reader.at = Math.max(reader.enter(HEAD.leader), reader.at);
  if (reader.at - start === read.encoded.length && hasBytesAt(bytes, start, read.encoded)) return read;
  const encoded = copyBytes(bytes.subarray(start, reader.at));
  const head = decodeBytes(encoded, (fields) => withHead(kvd.PongReply.decode(fields), { kind: "pong" }));
  if (typeof head === "string") return undefined;
  read = { servedBy: head.servedBy, leader: head.leader, encoded };
  return read;
}

function readPutResult(reader: FastReader): ReplyBody | undefined {
  if (!reader.has(RESULT.kind, put.resultType)) return undefined;
  const revision = reader.count(RESULT.revision);
  const createRevision = reader.count(RESULT.createRevision);
  const version = reader.count(RESULT.version);
  if (createRevision === 0 || version === 0) return undefined;
  return { kind: "result", result: { kind: "put", revision, createRevision, version, previous: undefined } };
}
