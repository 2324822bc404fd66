import type protobuf from "protobufjs/minimal.js";
import { assert } from "../base/assert.ts";
import type { Operation, OperationOf } from "../kv/command.ts";
import { isPlainPut } from "../kv/command.ts";
import { OPERATIONS } from "../kv/operations/all.ts";
import { put } from "../kv/operations/put.ts";
import { DeclaredFields } from "./declared-fields.ts";
import { malformed } from "./fields.ts";
import { type Body, encodePayload } from "./payload.ts";

/** Number and wire type of the first fields of a put. */
export const PLAIN_TAGS = { key: 10, value: 18, previous: 24 } as const;

const CODECS = OPERATIONS.map(({ kind, type, fields, options }) => {
  return { kind, type, fields: new DeclaredFields(fields, options) };
});
const BY_KIND = new Map(CODECS.map((codec) => [codec.kind, codec]));
const BY_TYPE = new Map(CODECS.map((codec) => [codec.type, codec]));

/** Encodes an operation into a new buffer, after one byte for its type. */
export function encodeOperation(operation: Operation): Uint8Array {
  if (operation.kind === "put" && isPlainPut(operation)) return encodePayload(put.type, PLAIN_PUT, operation);
  const codec = BY_KIND.get(operation.kind);
  assert(codec !== undefined, "every operation is declared");
  return encodePayload(codec.type, codec.fields, operation);
}

/** Reads what `encodeOperation` wrote; throws MalformedError for anything else. Limits are checked elsewhere. */
export function readOperation(reader: protobuf.Reader): Operation {
  const type = reader.uint32();
  const codec = BY_TYPE.get(type);
  if (codec === undefined)
    return malformed(`operation type ${type} is not known: the client may be newer than this node`);
  return codec.fields.decode(reader, { kind: codec.kind }) as Operation;
}

/** Written by hand, in a third of the time. `PlainReader` reads it. */
const PLAIN_PUT: Body<OperationOf<"put">> = {
  encode({ key, value, previous }, writer) {
    if (key.length > 0) writer.uint32(PLAIN_TAGS.key).bytes(key);
    if (value.length > 0) writer.uint32(PLAIN_TAGS.value).bytes(value);
    return previous ? writer.uint32(PLAIN_TAGS.previous).bool(true) : writer;
  },
};
