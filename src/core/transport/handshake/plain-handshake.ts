import { assert } from "../../base/assert.ts";
import { TAG_BYTES } from "../../base/seams.ts";
import { PACKET_OFFSET, PACKET_TYPE, type PacketHeader, receiverOf, writeHeader } from "../packets/packet.ts";
import type { Protection } from "../packets/protection.ts";
import {
  type Arrival,
  GREETING_OVERHEAD_BYTES,
  type Greeting,
  HELLO_BYTES,
  isRefusal,
  type Opening,
  readGreeting,
  writeGreeting,
} from "./handshake.ts";
import { UNPROVEN } from "./keyring.ts";

const FIXED_BYTES = PACKET_OFFSET.payload + GREETING_OVERHEAD_BYTES + TAG_BYTES;
/** Maximum body size of an unencrypted hello or reply. */
export const PLAIN_BODY_BYTES_MAX = HELLO_BYTES - FIXED_BYTES;

/** Begins an unencrypted handshake, whose packets have only a checksum. */
export function openPlain(greeting: Greeting, protection: Protection): Opening {
  const header = { type: PACKET_TYPE.hello, receiver: 0, number: 0 };
  return {
    hello: encode(greeting, header, HELLO_BYTES, protection),
    read: (datagram) => {
      const type = datagram[PACKET_OFFSET.type];
      if (type !== PACKET_TYPE.reply && type !== PACKET_TYPE.refusal) return undefined;
      const answer = decode(datagram, protection);
      if (answer === undefined || isRefusal(answer) !== (type === PACKET_TYPE.refusal)) return undefined;
      return { greeting: answer, remote: UNPROVEN, protection };
    },
  };
}

/** Reads an unencrypted hello; undefined when it is malformed. */
export function receivePlain(datagram: Uint8Array, protection: Protection): Arrival | undefined {
  if (datagram.length !== HELLO_BYTES || receiverOf(datagram) !== 0) return undefined;
  const greeting = decode(datagram, protection);
  if (greeting === undefined || isRefusal(greeting)) return undefined;
  return {
    greeting,
    remote: UNPROVEN,
    answer: (own) => {
      const type = isRefusal(own) ? PACKET_TYPE.refusal : PACKET_TYPE.reply;
      const header = { type, receiver: greeting.sender, number: 0 };
      return { datagram: encode(own, header, FIXED_BYTES + own.body.length, protection), protection };
    },
  };
}

/** A datagram of `length` bytes, in a new buffer. */
function encode(
  greeting: Greeting,
  header: PacketHeader,
  length: number,
  protection: Protection,
): Uint8Array {
  assert(greeting.body.length <= PLAIN_BODY_BYTES_MAX, "a greeting fits the safe size");
  const bytes = new Uint8Array(length);
  writeHeader(bytes, header);
  writeGreeting(bytes.subarray(PACKET_OFFSET.payload, length - TAG_BYTES), greeting);
  return protection.seal(bytes, length - TAG_BYTES);
}

function decode(datagram: Uint8Array, protection: Protection): Greeting | undefined {
  const payload = protection.open(datagram);
  return payload === undefined ? undefined : readGreeting(payload);
}
