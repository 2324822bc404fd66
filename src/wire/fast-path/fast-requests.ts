import { LINEARIZABLE_LEVEL, STALE_LEVEL } from "../clients/read-fields.ts";
import { MESSAGE_TYPE } from "../payload.ts";
import type { Request } from "../request-messages.ts";
import { LINEARIZABLE, STALE } from "../request-messages.ts";
import { FastReader } from "./fast-reader.ts";
import { FAST_WRITER } from "./fast-writer.ts";

// Writes that a client sends itself (not forwarded ones), and a linearizable or stale get without options. Both
// functions return undefined for anything else.

/** Numbers and wire types of the fields in kvd.proto. */
const FIELD = { id: 9, timeoutMs: 17, level: 24, command: 34, key: 42 } as const;

/** The payload, or undefined if the request needs the generated code. */
export function writeFastRequest(request: Request): Uint8Array | undefined {
  if (
    request.kind === "mutate" &&
    !request.forwarded &&
    request.principal === undefined &&
    request.source === undefined
  )
    return begin(MESSAGE_TYPE.mutateRequest, request, request.command.length)
      .bytes(FIELD.command, request.command)
      .finish();
  if (request.kind !== "get" || request.revision !== undefined) return undefined;
  const { key, consistency } = request;
  const isStale = consistency.level === "stale" && consistency.maxStalenessMs === undefined;
  if ((consistency.level !== "linearizable" && !isStale) || consistency.minRevision !== undefined)
    return undefined;
  return begin(MESSAGE_TYPE.getRequest, request, key.length)
    .byte(FIELD.level)
    .byte(isStale ? STALE_LEVEL : LINEARIZABLE_LEVEL)
    .bytes(FIELD.key, key)
    .finish();
}

function begin(
  type: number,
  { id, timeoutMs }: { id: number; timeoutMs: number },
  arrayBytes: number,
): typeof FAST_WRITER {
  return FAST_WRITER.begin(arrayBytes).byte(type).double(FIELD.id, id).double(FIELD.timeoutMs, timeoutMs);
}

export function readFastRequest(payload: Uint8Array): Request | undefined {
  const reader = new FastReader(payload, 1);
  const id = reader.count(FIELD.id);
  const timeoutMs = reader.count(FIELD.timeoutMs);
  if (payload[0] === MESSAGE_TYPE.mutateRequest) {
    const command = reader.view(FIELD.command);
    return reader.isWhole && command.length > 0
      ? { kind: "mutate", id, timeoutMs, command, forwarded: false }
      : undefined;
  }
  if (payload[0] !== MESSAGE_TYPE.getRequest) return undefined;
  const isStale = reader.has(FIELD.level, STALE_LEVEL);
  if (!isStale && !reader.has(FIELD.level, LINEARIZABLE_LEVEL)) return undefined;
  const consistency = isStale ? STALE : LINEARIZABLE;
  const key = reader.view(FIELD.key);
  return reader.isWhole ? { kind: "get", id, timeoutMs, key, consistency } : undefined;
}
