import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { Crypto } from "../../core/base/seams.ts";
import { answerText, requestText } from "../../node/recorder/call-text.ts";
import { type Capture, captureTime, disclosed, type Part, recordsOf } from "../../node/recorder/capture.ts";
import { StepTrace } from "../../node/recorder/step-trace.ts";
import type { EventLine, JsonObject, StepLine } from "../../node/recorder/trace-line.ts";
import { withLeaseLeft } from "../report/lease-left.ts";

/** All clients share a lane, because each run of an application is a new client. */
const CLIENTS = "clients";
/** A group that misses this many of its node's ticks is quiescent. The debugger must not mistake that for a pause. */
const QUIESCENT_TICKS = 3;

/** Converts a part's steps and events to trace lines, in capture time. */
export function* protocolLines(
  capture: Capture,
  part: Part,
  crypto: Pick<Crypto, "crc32">,
): Generator<StepLine | EventLine> {
  const { node } = part.head;
  const steps = new StepTrace({ node, crypto });
  let otherTicks = QUIESCENT_TICKS;
  for (const record of recordsOf(part, "protocol")) {
    const at = captureTime(part, record.nowMs);
    if (at > capture.toMs) return;
    if (at < capture.fromMs) continue;
    if (record.type === "event")
      yield { type: "event", at, who: node, kind: record.kind, detail: record.detail };
    else if (record.type === "failed-step") {
      const detail = `${record.error}\nin group ${record.group}, at ${JSON.stringify(record.input)}`;
      yield { type: "event", at, who: node, kind: "violation", detail };
    } else if (record.type === "step" && record.group === capture.group) {
      const line = steps.record(record, at);
      const { commands, nowMs, replicaMs = nowMs } = record;
      const named = commands && { ...commands, keys: commands.keys.map((key) => disclosed(capture, key)) };
      if (line !== undefined)
        yield withLeaseLeft({ ...line, at, input: { ...line.input, ...named } }, replicaMs);
      otherTicks = 0;
    } else if (record.type === "step" && record.group === ROOT_GROUP && record.input.kind === "tick") {
      if (++otherTicks === QUIESCENT_TICKS) yield { type: "event", at, who: node, kind: "rests", detail: "" };
    }
  }
}

/** The sampled requests and replies of a part. The clients' own times are unknown, so both ends get the node's. */
export function* requestLines(capture: Capture, part: Part): Generator<EventLine> {
  const { node, startCount } = part.head;
  for (const record of recordsOf(part, "requests")) {
    const at = captureTime(part, record.nowMs);
    if (at > capture.toMs) return;
    if (at < capture.fromMs || record.group !== capture.group) continue;
    const fields: JsonObject =
      record.type === "request"
        ? {
            kind: "request",
            text: `${requestText(capture, record)} on link ${record.link}`,
            requests: record.requests,
            keys: record.keys.map((key) => disclosed(capture, key)),
          }
        : { kind: "reply", text: answerText(record), isDecided: record.sighting !== undefined };
    const crc32 = `${node} ${startCount} ${record.type} ${record.call}`;
    const detail = JSON.stringify({ ...fields, id: record.call, crc32 });
    const [sender, recipient] = record.type === "request" ? [CLIENTS, node] : [node, CLIENTS];
    yield { type: "event", at, who: sender, kind: "sends", detail };
    yield { type: "event", at, who: recipient, kind: "receives", detail };
  }
}
