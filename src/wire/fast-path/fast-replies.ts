import { copyBytes, EMPTY_BYTES, hasBytesAt } from "../../base/bytes.ts";
import type { Slot } from "../../base/ids.ts";
import { put } from "../../kv/operations/put.ts";
import { withHead } from "../clients/common-fields.ts";
import { LINEARIZABLE_LEVEL, STALE_LEVEL } from "../clients/read-fields.ts";
import { decodeBytes, encodeBody, MESSAGE_TYPE } from "../payload.ts";
import type { Freshness, Reply, ReplyBody } from "../reply-messages.ts";
import { kvd } from "../schema.generated.js";
import { FastReader } from "./fast-reader.ts";
import { FAST_WRITER } from "./fast-writer.ts";

// The usual answers to a put and to a linearizable or stale get. Both directions return undefined for anything else.

/** Numbers and wire types of the fields in kvd.proto. */
const HEAD = { id: 9, applied: 17, revision: 25, servedBy: 34, leader: 42 } as const;
const RESULT = { kind: 48, revision: 57, createRevision: 65, version: 73 } as const;
const RECORD = {
  found: 48,
  createRevision: 57,
  modRevision: 65,
  version: 73,
  leaseId: 81,
  value: 90,
  level: 112,
  aged: 120,
} as const;
/** The tag of the age has two bytes. */
const AGE = [0x81, 0x01] as const;

/**
 * The node names in a reply's head, and their encoding. They seldom change, so the reader and the writer each cache the
 * last ones.
 */
interface Names extends Pick<Reply, "servedBy" | "leader"> {
  readonly encoded: Uint8Array;
}

let written: Names = { servedBy: "", leader: undefined, encoded: EMPTY_BYTES };
let read = written;

/** Writes the same bytes as `encodeAnyReply`. */
export function writeFastReply(reply: Reply): Uint8Array | undefined {
  const { body, freshness } = reply;
  if (body.kind === "result") {
    const { result } = body;
    if (result.kind !== "put" || result.previous !== undefined || body.repeated === true) return undefined;
    return writeHead(MESSAGE_TYPE.resultReply, reply, 0)
      .byte(RESULT.kind)
      .byte(put.resultType)
      .double(RESULT.revision, result.revision)
      .double(RESULT.createRevision, result.createRevision)
      .double(RESULT.version, result.version)
      .finish();
  }
  if (body.kind !== "record" || body.record === undefined || body.timeLeftMs !== undefined) return undefined;
  if (freshness === undefined || freshness.level === "sequential") return undefined;
  const { level, ageMs } = freshness;
  const { value, createRevision, modRevision, version, leaseId, wideLeaseId } = body.record;
  if (wideLeaseId !== undefined) return undefined;
  const writer = writeHead(MESSAGE_TYPE.recordReply, reply, value.length)
    .byte(RECORD.found)
    .byte(1)
    .double(RECORD.createRevision, createRevision)
    .double(RECORD.modRevision, modRevision)
    .double(RECORD.version, version)
    .double(RECORD.leaseId, leaseId)
    .bytes(RECORD.value, value)
    .byte(RECORD.level)
    .byte(level === "stale" ? STALE_LEVEL : LINEARIZABLE_LEVEL);
  if (ageMs !== undefined) writer.byte(RECORD.aged).byte(1);
  if (ageMs) writer.byte(AGE[0]).double(AGE[1], ageMs);
  return writer.finish();
}

function writeHead(
  type: number,
  { id, applied, revision, servedBy, leader }: Reply,
  valueBytes: number,
): typeof FAST_WRITER {
  if (servedBy !== written.servedBy || leader !== written.leader)
    written = { servedBy, leader, encoded: encodeBody(kvd.PongReply, { servedBy, leader: leader ?? null }) };
  return FAST_WRITER.begin(written.encoded.length + valueBytes)
    .byte(type)
    .double(HEAD.id, id)
    .double(HEAD.applied, applied)
    .double(HEAD.revision, revision)
    .raw(written.encoded);
}

export function readFastReply(payload: Uint8Array): Reply | undefined {
  const isResult = payload[0] === MESSAGE_TYPE.resultReply;
  if (!isResult && payload[0] !== MESSAGE_TYPE.recordReply) return undefined;
  const reader = new FastReader(payload, 1);
  const id = reader.count(HEAD.id);
  const applied = reader.count(HEAD.applied) as Slot;
  const revision = reader.count(HEAD.revision);
  const names = readNames(reader);
  const body = isResult ? readPutResult(reader) : readRecord(reader);
  const freshness = isResult ? undefined : readFreshness(reader);
  if (names === undefined || body === undefined || !reader.isWhole) return undefined;
  const { leader, servedBy } = names;
  if (isResult) return { id, body, applied, revision, leader, servedBy };
  return freshness && { id, body, applied, revision, leader, servedBy, freshness };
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

function readRecord(reader: FastReader): ReplyBody | undefined {
  if (!reader.has(RECORD.found, 1)) return undefined;
  const createRevision = reader.count(RECORD.createRevision);
  const modRevision = reader.count(RECORD.modRevision);
  const version = reader.count(RECORD.version);
  const leaseId = reader.count(RECORD.leaseId);
  const value = reader.view(RECORD.value);
  const isValid = createRevision > 0 && modRevision >= createRevision && version > 0;
  if (!isValid) return undefined;
  return { kind: "record", record: { value, createRevision, modRevision, version, leaseId } };
}

function readFreshness(reader: FastReader): Freshness | undefined {
  const isStale = reader.has(RECORD.level, STALE_LEVEL);
  if (!isStale && !reader.has(RECORD.level, LINEARIZABLE_LEVEL)) return undefined;
  const level = isStale ? "stale" : "linearizable";
  if (!reader.has(RECORD.aged, 1)) return { level };
  if (reader.bytes[reader.at] !== AGE[0]) return { level, ageMs: 0 };
  reader.at++;
  const ageMs = reader.count(AGE[1]);
  return ageMs === 0 ? undefined : { level, ageMs };
}
