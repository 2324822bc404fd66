import { unreachable } from "../base/assert.ts";
import { type Address, type Probe, TAG_BYTES } from "../base/seams.ts";
import {
  DATAGRAM_BYTES_SAFE,
  PACKET_BYTES_MIN,
  PACKET_TYPE,
  type PacketType,
  writeHeader,
} from "./packets/packet.ts";
import type { Protection } from "./packets/protection.ts";

/** Why a node does not respond to a hello. */
export type Silence = "closed_port" | "no_route" | "forbidden" | "narrow_path" | "busy";

/** Several pairs, so that random loss does not look like an MTU problem. */
const PAIRS = 4;

const SILENCE_BY_ERROR: Readonly<Record<string, Silence>> = {
  ECONNREFUSED: "closed_port",
  ENETUNREACH: "no_route",
  EHOSTUNREACH: "no_route",
  EADDRNOTAVAIL: "no_route",
  EAFNOSUPPORT: "no_route",
  EPERM: "forbidden",
  EACCES: "forbidden",
};

/** An echo request or reply: an unencrypted packet of zeros. A reply is as long as its request, so it cannot amplify traffic. */
export function echoPacket(type: PacketType, length: number, checksum: Protection): Uint8Array {
  const packet = new Uint8Array(length);
  writeHeader(packet, { type, receiver: 0, number: 0 });
  return checksum.seal(packet, length - TAG_BYTES);
}

/** Sends both small and hello-sized echo requests. Calls `found` only if the result is conclusive. */
export function explainSilence(
  to: Address,
  probe: Probe,
  checksum: Protection,
  found: (cause: Silence) => void,
): void {
  const pair = [DATAGRAM_BYTES_SAFE, PACKET_BYTES_MIN].map((length) =>
    echoPacket(PACKET_TYPE.echoRequest, length, checksum),
  );
  probe(to, Array.from({ length: PAIRS }, () => pair).flat(), (answers, error) => {
    const large = answers.filter(({ length }) => length === DATAGRAM_BYTES_SAFE).length;
    const small = answers.length - large;
    const cause = SILENCE_BY_ERROR[error ?? ""];
    if (cause !== undefined) found(cause);
    else if (small === PAIRS && large === 0) found("narrow_path");
    else if (small === PAIRS && large === PAIRS) found("busy");
  });
}

/** Describes the cause and the fix. Printed after the node's name or address. */
export function silenceText(cause: Silence): string {
  switch (cause) {
    case "closed_port":
      return "is not listening on that UDP port, or a firewall rejects it: is kvd running there?";
    case "no_route":
      return "cannot be reached from here: there is no route to it, or its host is down";
    case "forbidden":
      return "cannot be reached from here: a firewall blocks it";
    case "narrow_path":
      return "responds to small packets, but the path drops packets of 1,200 bytes: kvd needs an MTU of 1,228 (1,248 with IPv6) in both directions";
    case "busy":
      return "is running, but is not accepting new connections: it is overloaded, or has reached its connection limit";
    default:
      return unreachable(cause);
  }
}
