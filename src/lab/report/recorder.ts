import type { Crypto } from "../../core/base/seams.ts";
import { decodeReply, decodeRequest } from "../../core/wire/client-codec.ts";
import { decodeCommand } from "../../core/wire/commands/command-codec.ts";
import { payloadKind } from "../../core/wire/payload.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import { commandFields, commandsIn, printableKey } from "../../node/recorder/command-fields.ts";
import { StepTrace } from "../../node/recorder/step-trace.ts";
import {
  type JsonObject,
  type StepLine,
  TRACE_VERSION,
  type TraceLine,
} from "../../node/recorder/trace-line.ts";
import type { Step } from "../../node/runtime/base/step.ts";
import type { SimulationObserver } from "../simulation.ts";
import type { TraceEvent } from "../trace.ts";
import { payloadName } from "../world/payload-names.ts";
import { withLeaseLeft } from "./lease-left.ts";
import { operationText, shortWord } from "./value-text.ts";

export interface RecorderOptions {
  /** Absent for a counterexample. */
  readonly seed?: number;
  /** The group whose steps are recorded; the root group by default. */
  readonly group?: number | undefined;
  /** Program and version, for the header. */
  readonly writer: string;
  readonly crypto: Pick<Crypto, "crc32">;
  /** Receives the header, then each line in chronological order. */
  readonly onLine: (line: TraceLine) => void;
}

/** Converts a simulated run into trace lines as it executes. */
export function recorderOf({ crypto, onLine, group = 0, ...origin }: RecorderOptions): SimulationObserver {
  const nodes = new Map<string, StepTrace>();
  const onEvent = ({ atMs, who, kind, detail }: TraceEvent): void => {
    onLine({ type: "event", at: Math.round(atMs * 1000) / 1000, who, kind, detail });
  };
  return {
    onBegin: (names) => {
      for (const node of names) nodes.set(node, new StepTrace({ node, crypto }));
      const members = Object.fromEntries(names.map((name, index) => [index + 1, name]));
      onLine({ type: "trace", version: TRACE_VERSION, ...origin, members, at: 0 });
    },
    onStep: (atMs, node, step) => {
      if (step.group !== group) return;
      const line = nodes.get(node)?.record(step, atMs);
      if (line !== undefined) onLine(withLeaseLeft(withCommands(line, step), step.nowMs));
    },
    onEvent,
    onPayload: ({ payload, link, ...event }) => {
      const fields = payloadFields(payload);
      if (fields !== undefined)
        onEvent({ ...event, detail: JSON.stringify({ ...fields, link, crc32: crypto.crc32(payload) }) });
    },
  };
}

/** Lists a proposed batch's requests and keys, because traces omit the bytes of large batches. */
function withCommands(line: StepLine, { input }: Step): StepLine {
  if (input.kind !== "propose") return line;
  return { ...line, input: { ...line.input, ...commandFields(commandsIn(input.bytes) ?? []) } };
}

/** Describes a payload for a trace. Undefined for protocol messages, which are recorded with the steps. */
function payloadFields(payload: Uint8Array): JsonObject | undefined {
  const kind = payloadKind(payload);
  switch (kind) {
    case "request": {
      const request = decodeRequest(payload);
      return typeof request === "string" ? undefined : { kind, id: request.id, ...requestFields(request) };
    }
    case "reply": {
      const reply = decodeReply(payload);
      return typeof reply === "string" ? undefined : { kind, id: reply.id, text: replyText(reply) };
    }
    case "snapshot":
      return { kind, text: payloadName(payload)?.split(":")[1] ?? "" };
    default:
      return undefined;
  }
}

function requestFields(request: Request): JsonObject {
  if (request.kind === "mutate") {
    const command = decodeCommand(request.command);
    if (typeof command !== "string")
      return { text: operationText(command.operation), ...commandFields([command]) };
  }
  if (!("key" in request || "start" in request)) return { text: request.kind };
  const key = "key" in request ? request.key : request.start;
  return { text: `${request.kind} ${shortWord(key)}`, keys: [printableKey(key)] };
}

function replyText({ body, revision }: Reply): string {
  switch (body.kind) {
    case "failure":
      return `error ${body.failure.code} (${body.failure.outcome})`;
    case "result":
      return `${body.result.kind} done, rev=${body.result.revision}`;
    case "record":
      return `${body.record === undefined ? "absent" : `value ${shortWord(body.record.value)}`}, rev=${revision}`;
    default:
      return body.kind;
  }
}
