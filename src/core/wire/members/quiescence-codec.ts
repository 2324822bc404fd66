import type { Ballot, GroupId, Slot } from "../../base/ids.ts";
import { ballot, declaredPayload, slot } from "../declared-message.ts";
import { groupField } from "../fields.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec } from "../payload.ts";
import { kvd } from "../schema.generated.js";

/**
 * Tells the members of an idle group that the leader of `ballot` stops its heartbeats, and that all slots below `chosen`
 * are chosen. With BALLOT_ZERO it wakes the group instead.
 */
export interface QuiescenceMessage {
  readonly group: GroupId;
  readonly ballot: Ballot;
  readonly chosen: Slot;
}

const QUIESCENCE: PayloadCodec<QuiescenceMessage> = declaredPayload(MESSAGE_TYPE.rest, kvd.Rest, {
  group: groupField,
  ballot: ballot("ballot"),
  chosen: slot("chosen"),
});

export const encodeQuiescence = QUIESCENCE.encode;

/** Returns the decoded message, or the reason it is malformed. Never throws. */
export function decodeQuiescence(payload: Uint8Array): QuiescenceMessage | string {
  return decodeBytes(payload, (reader) => QUIESCENCE.read(reader.skip(1)));
}
