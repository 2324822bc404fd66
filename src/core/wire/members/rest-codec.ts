import type { Ballot, GroupId, Slot } from "../../base/ids.ts";
import { ballotField, slotField } from "../fields.ts";
import { decodeBytes, encodePayload, MESSAGE_TYPE } from "../payload.ts";
import { kvd } from "../schema.generated.js";

/**
 * Tells the members of an idle group that the leader of `ballot` stops its heartbeats, and that all slots below `chosen`
 * are chosen. With BALLOT_ZERO it wakes the group instead.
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
