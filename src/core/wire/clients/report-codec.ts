import type protobuf from "protobufjs/minimal.js";
import {
  LOAD_GROUPINGS,
  LOAD_ORDERS,
  type LoadQuestion,
  type LoadReport,
  type Traffic,
} from "../../base/load-report.ts";
import {
  BOOLEAN,
  BYTES,
  encodeShape,
  listOf,
  oneOf,
  type Shape,
  struct,
  TEXT,
  WHOLE,
} from "../../base/shape.ts";
import { AUDIT_QUESTION } from "../../kv/audit/page.ts";
import { amountField, countField } from "../fields.ts";
import { LINEARIZABLE, type Request, type RequestOf } from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import { shapeField } from "./shard-codec.ts";

// The requests for the audit trail, the side log and a node's load. Their questions and answers travel as shapes.

const LOAD_QUESTION = struct<LoadQuestion>({
  node: TEXT,
  by: oneOf(LOAD_GROUPINGS),
  depth: WHOLE,
  sort: oneOf(LOAD_ORDERS),
  limit: WHOLE,
});

const SIDE_QUESTION = struct<{ from: number }>({ from: WHOLE });

const TRAFFIC_FIELDS = { reads: WHOLE, writes: WHOLE, bytes: WHOLE };

export const LOAD_REPORT = struct<LoadReport>({
  node: TEXT,
  members: listOf(TEXT),
  spanMs: WHOLE,
  isEstimate: BOOLEAN,
  total: struct<Traffic>(TRAFFIC_FIELDS),
  rows: listOf(struct({ name: BYTES, ...TRAFFIC_FIELDS })),
});

export function auditBody({ id, timeoutMs, question }: RequestOf<"audit">): kvd.ReportRequest.$Properties {
  return { id, timeoutMs, question: encodeShape(AUDIT_QUESTION, question) };
}

export function loadBody({ id, timeoutMs, question }: RequestOf<"load">): kvd.ReportRequest.$Properties {
  return { id, timeoutMs, question: encodeShape(LOAD_QUESTION, question) };
}

export function sideLogBody({
  id,
  timeoutMs,
  question,
}: RequestOf<"side-log">): kvd.ReportRequest.$Properties {
  return { id, timeoutMs, question: encodeShape(SIDE_QUESTION, question) };
}

export function readSideLog(reader: protobuf.Reader): Request {
  return { kind: "side-log", ...readQuestion(reader, SIDE_QUESTION), consistency: LINEARIZABLE };
}

export function readAudit(reader: protobuf.Reader): Request {
  return { kind: "audit", ...readQuestion(reader, AUDIT_QUESTION), consistency: LINEARIZABLE };
}

export function readLoad(reader: protobuf.Reader): Request {
  return { kind: "load", ...readQuestion(reader, LOAD_QUESTION) };
}

function readQuestion<Question extends object>(reader: protobuf.Reader, shape: Shape<Question>) {
  const body = kvd.ReportRequest.decode(reader);
  return {
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    question: shapeField(shape, body.question),
  };
}
