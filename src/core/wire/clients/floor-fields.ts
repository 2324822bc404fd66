import type protobuf from "protobufjs/minimal.js";
import { amountField, countField } from "../fields.ts";
import type { AnswerOf } from "../reply-messages.ts";
import type { Request, RequestOf } from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import type { ReplyHead } from "./common-fields.ts";
import { consistencyBody, consistencyField, type FreshnessBody } from "./read-fields.ts";

export function floorBody({ id, timeoutMs, consistency }: RequestOf<"floor">): kvd.FloorRequest.$Properties {
  return { id, timeoutMs, ...consistencyBody(consistency) };
}

export function readFloor(reader: protobuf.Reader): Request {
  const body = kvd.FloorRequest.decode(reader);
  return {
    kind: "floor",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    consistency: consistencyField(body),
  };
}

export function floorReplyBody(
  head: ReplyHead,
  { floor, compacted }: AnswerOf<"floor">,
  freshness: FreshnessBody,
): kvd.FloorReply.$Properties {
  return { ...head, ...freshness, floor, compacted };
}

export function floorField({ floor, compacted }: kvd.FloorReply): AnswerOf<"floor"> {
  return { kind: "floor", floor: countField(floor, "floor"), compacted: countField(compacted, "revision") };
}
