import { commandFields, printableKey } from "../../recorder/command-fields.ts";
import type { JsonObject } from "../../recorder/trace-line.ts";
import { decodeReply, decodeRequest } from "../../wire/client-codec.ts";
import { decodeCommand } from "../../wire/commands/command-codec.ts";
import { payloadKind } from "../../wire/payload.ts";
import type { Reply } from "../../wire/reply-messages.ts";
import type { Request } from "../../wire/request-messages.ts";
import { payloadName } from "../world/payload-names.ts";
import { operationText, shortWord } from "./value-text.ts";

/** Describes a payload for a trace. Undefined for a message of the protocol, which the steps record. */
export function payloadFields(payload: Uint8Array): JsonObject | undefined {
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
