import { ROOT_GROUP } from "../../core/base/ids.ts";
import { decodePeer } from "../../core/wire/members/peer-codec.ts";
import { MESSAGE_TYPE, payloadKind } from "../../core/wire/payload.ts";

const PREFIX = {
  peer: "message:",
  snapshot: "message:",
  rest: "message:",
  shrinking: "message:",
  alarms: "message:",
  health: "message:",
  survey: "message:",
  "lead-moved": "message:",
  membership: "message:",
  request: "request:",
  reply: "reply:",
} as const;

/** The name of the counter for each type byte of received payloads; undefined for an unknown type. */
const NAMES: readonly (string | undefined)[] = namesByType();

/** Returns `message:accept`, `request:mutate`, `reply:record` and the like; undefined for an unknown type. */
export function payloadName(payload: Uint8Array): string | undefined {
  return NAMES[payload[0] ?? 0];
}

/** All names that `payloadName` returns, sorted by type. */
export const PAYLOAD_NAMES: readonly string[] = NAMES.filter((name) => name !== undefined);

/** Whether this payload is an acceptor's response to a Prepare or an Accept. */
export function isOfAcceptor(payload: Uint8Array): boolean {
  switch (payload[0]) {
    case MESSAGE_TYPE.promise:
    case MESSAGE_TYPE.accepted:
      return true;
    case MESSAGE_TYPE.reject: {
      const decoded = decodePeer(payload);
      if (typeof decoded === "string" || decoded.message.kind !== "reject") return false;
      return decoded.message.of !== "heartbeat";
    }
    default:
      return false;
  }
}

/** Whether this payload is a protocol message of the root group. */
export function isOfRootGroup(payload: Uint8Array): boolean {
  const decoded = payloadKind(payload) === "peer" ? decodePeer(payload) : undefined;
  return typeof decoded === "object" && decoded.group === ROOT_GROUP;
}

function namesByType(): readonly (string | undefined)[] {
  const names: (string | undefined)[] = [];
  for (const [name, type] of Object.entries(MESSAGE_TYPE)) {
    const kind = payloadKind(Uint8Array.of(type));
    if (kind !== undefined) names[type] = PREFIX[kind] + name.replace(/(?:Request|Reply)$/, "");
  }
  return names;
}
