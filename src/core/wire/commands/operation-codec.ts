import type protobuf from "protobufjs/minimal.js";
import { assert } from "../../base/assert.ts";
import type { Operation } from "../../kv/command.ts";
import { OPERATIONS } from "../../kv/operations/all.ts";
import { malformed } from "../fields.ts";
import { encodePayload } from "../payload.ts";
import { DeclaredFields } from "./declared-fields.ts";

const CODECS = OPERATIONS.map(({ kind, type, fields, options }) => {
  return { kind, type, fields: new DeclaredFields(fields, options) };
});
const BY_KIND = new Map(CODECS.map((codec) => [codec.kind, codec]));
const BY_TYPE = new Map(CODECS.map((codec) => [codec.type, codec]));

/** Encodes an operation into a new buffer, after one byte for its type. */
export function encodeOperation(operation: Operation): Uint8Array {
  const codec = BY_KIND.get(operation.kind);
  assert(codec !== undefined, "every operation is declared");
  return encodePayload(codec.type, codec.fields, operation);
}

/** The inverse of `encodeOperation`. Throws MalformedError for invalid input. Limits are checked elsewhere. */
export function readOperation(reader: protobuf.Reader): Operation {
  const type = reader.uint32();
  const codec = BY_TYPE.get(type);
  if (codec === undefined)
    return malformed(`unknown operation type ${type}: the client may be newer than this node`);
  return codec.fields.decode(reader, { kind: codec.kind }) as Operation;
}
