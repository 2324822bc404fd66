import type { NodeId } from "../../base/ids.ts";
import type { Membership } from "../../paxos/membership/membership.ts";
import {
  count,
  declaredMessage,
  declaredPayload,
  each,
  nodeId,
  text,
  unchecked,
} from "../declared-message.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec } from "../payload.ts";
import { kvd } from "../schema.generated.js";
import { MEMBERSHIP } from "./membership-codec.ts";

/** The IP address at which a process of a member has completed a handshake. */
export interface PeerLocation {
  readonly node: NodeId;
  readonly ip: string;
  readonly startCount: number;
}

/** The sender's membership, from which a lagging node learns whom to trust. */
export interface MembershipAnnouncement {
  readonly membership: Membership;
  readonly settled: boolean;
  /** Where the sender has links to members with host names. */
  readonly locations: readonly PeerLocation[];
}

const LOCATION = declaredMessage<kvd.PeerLocation.$Properties, PeerLocation>({
  node: nodeId("member"),
  ip: text("address"),
  startCount: count("start count"),
});

const ANNOUNCEMENT: PayloadCodec<MembershipAnnouncement> = declaredPayload(
  MESSAGE_TYPE.membership,
  kvd.MembershipAnnouncement,
  { membership: MEMBERSHIP, settled: unchecked, locations: each(LOCATION) },
);

export const encodeAnnouncement = ANNOUNCEMENT.encode;

/** The message, whose keys are views of `payload`, or why it is malformed. Never throws. */
export function decodeAnnouncement(payload: Uint8Array): MembershipAnnouncement | string {
  return decodeBytes(payload, (reader) => ANNOUNCEMENT.read(reader.skip(1)));
}
