import type { Message } from "../../src/core/paxos/messages.ts";
import { AckBlock } from "../../src/core/transport/packets/ack-ranges.ts";
import { FRAME_TYPE, frameEnd, WHOLE_OFFSET } from "../../src/core/transport/packets/frame.ts";
import { PACKET_OFFSET, PACKET_TYPE } from "../../src/core/transport/packets/packet.ts";
import { ChecksumProtection } from "../../src/core/transport/packets/protection.ts";
import { decodePeer } from "../../src/core/wire/members/peer-codec.ts";
import { payloadKind } from "../../src/core/wire/payload.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";

const protection = new ChecksumProtection(new SystemCrypto());

/** The unfragmented messages between members in one datagram, in order. */
export function peerMessages(datagram: Uint8Array): readonly Message[] {
  const packet = protection.open(datagram);
  if (packet === undefined || datagram[PACKET_OFFSET.type] !== PACKET_TYPE.data) return [];
  const messages: Message[] = [];
  let at = new AckBlock().read(packet, 0);
  while (at >= 0 && at < packet.length) {
    const end = frameEnd(packet, at);
    if (packet[at] === FRAME_TYPE.whole) {
      const payload = packet.subarray(at + WHOLE_OFFSET.body, end);
      const received = payloadKind(payload) === "peer" ? decodePeer(payload) : "";
      if (typeof received !== "string") messages.push(received.message);
    }
    at = end;
  }
  return messages;
}
