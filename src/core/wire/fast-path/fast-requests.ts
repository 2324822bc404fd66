import { GATHERED_BYTES_MIN } from "../gathering-writer.ts";
import { MESSAGE_TYPE } from "../payload.ts";
import type { Request } from "../request-messages.ts";
import { FastReader } from "./fast-reader.ts";
import { FAST_WRITER } from "./fast-writer.ts";

// Writes that a client sends itself (not forwarded ones). Both functions return undefined for anything else.

/** Numbers and wire types of the fields in kvd.proto. */
const FIELD = { id: 9, timeoutMs: 17, command: 34 } as const;

/** Large commands fall back to the general writer, which avoids copying them. */
export function writeFastRequest(request: Request): Uint8Array | undefined {
  if (request.kind !== "mutate") return undefined;
  const { id, timeoutMs, command, forwarded, principal, source } = request;
  const isOwn = !forwarded && principal === undefined && source === undefined;
  if (!isOwn || command.length >= GATHERED_BYTES_MIN) return undefined;
  return FAST_WRITER.begin(command.length)
    .byte(MESSAGE_TYPE.mutateRequest)
    .double(FIELD.id, id)
    .double(FIELD.timeoutMs, timeoutMs)
    .bytes(FIELD.command, command)
    .finish();
}

export function readFastRequest(payload: Uint8Array): Request | undefined {
  if (payload[0] !== MESSAGE_TYPE.mutateRequest) return undefined;
  const reader = new FastReader(payload, 1);
  const id = reader.count(FIELD.id);
  const timeoutMs = reader.count(FIELD.timeoutMs);
  const command = reader.view(FIELD.command);
  return reader.isWhole && command.length > 0
    ? { kind: "mutate", id, timeoutMs, command, forwarded: false }
    : undefined;
}
