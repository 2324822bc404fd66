import type { Membership } from "../../paxos/membership/membership.ts";
import { declaredPayload, unchecked } from "../declared-message.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec } from "../payload.ts";
import { kvd } from "../schema.generated.js";
import { MEMBERSHIP } from "./membership-codec.ts";

/** The sender's membership, from which a lagging node learns whom to trust. */
export interface MembershipAnnouncement {
  readonly membership: Membership;
  readonly settled: boolean;
}

const ANNOUNCEMENT: PayloadCodec<MembershipAnnouncement> = declaredPayload(
  MESSAGE_TYPE.membership,
  kvd.MembershipAnnouncement,
  { membership: MEMBERSHIP, settled: unchecked },
);

export const encodeAnnouncement = ANNOUNCEMENT.encode;

/** The message, whose keys are views of `payload`, or why it is malformed. Never throws. */
export function decodeAnnouncement(payload: Uint8Array): MembershipAnnouncement | string {
  return decodeBytes(payload, (reader) => ANNOUNCEMENT.read(reader.skip(1)));
}
