import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Ballot, GroupId, NodeId, Slot } from "../../base/ids.ts";
import { GROUP_ZERO } from "../../base/ids.ts";
import type { Shape } from "../../base/shape.ts";
import { decodeShape, encodeShape, listOf, struct, WHOLE } from "../../base/shape.ts";
import type { ShardMap } from "../../kv/shards/map.ts";
import { NODE_ID, SHARD_MAP } from "../../kv/shards/map.ts";
import { COPY_CURSOR } from "../../kv/shards/page.ts";
import { SCOPE } from "../../kv/shards/shard.ts";
import {
  amountField,
  ballotField,
  bytesField,
  countField,
  malformed,
  slotField,
  textField,
} from "../fields.ts";
import { NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import { decodeBytes, encodePayload, MESSAGE_TYPE } from "../payload.ts";
import { LINEARIZABLE, type Request, type Routing } from "../request-messages.ts";
import { kvd } from "../schema.generated.js";
import type { GroupStatus, LeaderHint } from "../status-messages.ts";

/** The messages of a cluster with several groups. */

/** The map, and the nodes that its groups name. */
export interface ShardView {
  readonly map: ShardMap;
  readonly nodes: readonly (LeaderHint & { readonly id: NodeId })[];
}

const NAME: Shape<string> = {
  write: (writer, text) => void writer.text(text),
  read: (reader) => reader.text(),
};

export const SHARD_VIEW = struct<ShardView>({
  map: SHARD_MAP,
  nodes: listOf(struct({ id: NODE_ID, name: NAME, host: NAME, port: WHOLE })),
});

/**
 * With BALLOT_ZERO it wakes a group. Otherwise the leader of `ballot` stops its heartbeats, and all slots below
 * `chosen` are chosen.
 */
export interface RestMessage {
  readonly group: GroupId;
  readonly ballot: Ballot;
  readonly chosen: Slot;
}

export function encodeRest(message: RestMessage): Uint8Array {
  return encodePayload(MESSAGE_TYPE.rest, kvd.Rest, message);
}

/** The message, or why it is malformed. Never throws. */
export function decodeRest(payload: Uint8Array): RestMessage | string {
  return decodeBytes(payload, (reader) => {
    const { group, ballot, chosen } = kvd.Rest.decode(reader.skip(1));
    return {
      group: group as GroupId,
      ballot: ballotField(ballot, "ballot"),
      chosen: slotField(chosen, "chosen"),
    };
  });
}

/** Wraps the payload of a request. A request for all of home stays unwrapped, so that every version can read it. */
export function routedPayload(request: Uint8Array, { group = GROUP_ZERO, scope }: Routing): Uint8Array {
  if (group === GROUP_ZERO && scope === undefined) return request;
  const body = { group, scope: scope === undefined ? EMPTY_BYTES : encodeShape(SCOPE, scope), request };
  return encodePayload(MESSAGE_TYPE.groupRequest, kvd.GroupRequest, body);
}

/** Reads what `routedPayload` has wrapped. `read` reads the request inside. */
export function readRouted(reader: protobuf.Reader, read: (reader: protobuf.Reader) => Request): Request {
  const body = kvd.GroupRequest.decode(reader);
  const request = decodeBytes(bytesField(body.request), read);
  if (typeof request === "string") return malformed(request);
  const group = body.group as GroupId;
  if (body.scope.length === 0) return Object.assign(request, { group });
  if (request.kind !== "range" && request.kind !== "watch")
    return malformed("only ranges and watches take shards");
  return Object.assign(request, { group, scope: shapeField(SCOPE, body.scope) });
}

export function readMapRequest(reader: protobuf.Reader): Request {
  const body = kvd.MapRequest.decode(reader);
  return {
    kind: "map",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    known: countField(body.known, "epoch"),
    consistency: LINEARIZABLE,
  };
}

export function copyPageBody(
  request: Extract<Request, { kind: "copy-page" }>,
): kvd.CopyPageRequest.$Properties {
  return { ...request, cursor: encodeShape(COPY_CURSOR, request.cursor) };
}

export function readCopyPageRequest(reader: protobuf.Reader): Request {
  const body = kvd.CopyPageRequest.decode(reader);
  return {
    kind: "copy-page",
    id: countField(body.id, "id"),
    timeoutMs: amountField(body.timeoutMs, "time-out"),
    epoch: countField(body.epoch, "epoch"),
    cursor: shapeField(COPY_CURSOR, body.cursor),
    consistency: LINEARIZABLE,
  };
}

export function groupStatusField(body: kvd.GroupStatus.$Properties): GroupStatus {
  return {
    id: (body.id ?? 0) as GroupId,
    leader: textField(body.leader ?? "", NAME_CHARACTERS_MAX, "name"),
    resting: body.resting === true,
    chosen: countField(body.chosen ?? 0, "chosen"),
    applied: countField(body.applied ?? 0, "applied"),
    keys: countField(body.keys ?? 0, "keys"),
    stateBytes: countField(body.stateBytes ?? 0, "bytes"),
    requests: countField(body.requests ?? 0, "requests"),
    copiedKeys: countField(body.copiedKeys ?? 0, "keys"),
  };
}

function shapeField<Value extends object>(shape: Shape<Value>, bytes: Uint8Array): Value {
  const value = decodeShape(shape, bytesField(bytes));
  return typeof value === "string" ? malformed(value) : value;
}
