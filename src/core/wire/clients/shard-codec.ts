import type * as protobuf from "protobufjs/minimal.js";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { type GroupId, type NodeId, ROOT_GROUP } from "../../base/ids.ts";
import { encodeShape, listOf, struct, TEXT, WHOLE } from "../../base/shape.ts";
import { NODE_ID, SHARD_MAP, type ShardMap } from "../../kv/shards/map.ts";
import { SCOPE } from "../../kv/shards/shard.ts";
import { bytesField, countField, malformed, shapeField } from "../fields.ts";
import { decodeBytes, encodePayload, MESSAGE_TYPE } from "../payload.ts";
import type { Request, Routing } from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import type { LeaderHint } from "../status-messages.ts";
import { principalIdField } from "./principal-fields.ts";

// Requests for sharded clusters.

/** The shard map and the nodes that it references. */
export interface ShardView {
  readonly map: ShardMap;
  readonly nodes: readonly (LeaderHint & { readonly id: NodeId })[];
}

export const SHARD_VIEW = struct<ShardView>({
  map: SHARD_MAP,
  nodes: listOf(struct({ id: NODE_ID, name: TEXT, host: TEXT, port: WHOLE })),
});

/** Wraps the payload of a request. A request for all of the root group stays unwrapped, so that every version can read it. */
export function routedPayload(
  request: Uint8Array,
  {
    group = ROOT_GROUP,
    scope,
    reader = "",
    fingerprint = 0,
  }: { readonly [Name in keyof Routing]: Routing[Name] | undefined },
): Uint8Array {
  if (group === ROOT_GROUP && scope === undefined && reader === "" && fingerprint === 0) return request;
  const body = {
    group,
    scope: scope === undefined ? EMPTY_BYTES : encodeShape(SCOPE, scope),
    request,
    reader,
    ...(fingerprint !== 0 && { fingerprint }),
  };
  return encodePayload(MESSAGE_TYPE.groupRequest, kvd.GroupRequest, body);
}

/** The inverse of `routedPayload`. `read` decodes the inner request. */
export function readRouted(reader: protobuf.Reader, read: (reader: protobuf.Reader) => Request): Request {
  const body = kvd.GroupRequest.decode(reader);
  const request = decodeBytes(bytesField(body.request), read);
  if (typeof request === "string") return malformed(request);
  const group = body.group as GroupId;
  if (body.reader !== "") Object.assign(request, { reader: principalIdField(body.reader) });
  if (body.fingerprint !== 0)
    Object.assign(request, { fingerprint: countField(body.fingerprint, "fingerprint") });
  if (body.scope.length === 0) return Object.assign(request, { group });
  if (request.kind !== "range" && request.kind !== "watch")
    return malformed("only ranges and watches accept shards");
  return Object.assign(request, { group, scope: shapeField(SCOPE, body.scope) });
}
