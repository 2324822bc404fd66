import { newBytes } from "../../core/base/new-bytes.ts";
import { readU32, writeU32 } from "../../core/transport/packets/octets.ts";

/** The kinds of datagram of the whole-message transport, as in their first byte. */
export const PACKET_KIND = {
  hello: 1,
  reply: 2,
  refusal: 3,
  message: 4,
  datagram: 5,
  /** Nothing but acknowledgements. */
  ack: 6,
  /** Asks for a sign of life. */
  ping: 7,
  close: 8,
} as const;
type WholeMessageKind = (typeof PACKET_KIND)[keyof typeof PACKET_KIND];

const KIND_MAX = PACKET_KIND.close;
export const ACKS_PER_PACKET_MAX = 60;
const OFFSET = { kind: 0, receiver: 1, number: 5, floor: 9, acks: 13 } as const;
const ACKS_START = OFFSET.acks + 1;
const ACK_BYTES = 4;

export interface WholeMessagePacket {
  readonly kind: WholeMessageKind;
  /** The connection id that the receiver chose; 0 in a hello. */
  readonly receiver: number;
  /** In a message its id; in a hello or a reply the connection id that the sender chose; otherwise 0. */
  readonly number: number;
  /** In a message: no id below this is sent any more. Otherwise 0. */
  readonly floor: number;
  /** Ids of messages that have arrived at the sender; at most ACKS_PER_PACKET_MAX. */
  readonly acks: readonly number[];
  readonly body: Uint8Array;
}

/** Encodes a packet into memory that nothing else is written to. */
export function encodePacket(packet: WholeMessagePacket): Uint8Array {
  const { kind, receiver, number, floor, acks, body } = packet;
  const start = ACKS_START + ACK_BYTES * acks.length;
  const datagram = newBytes(start + body.length);
  datagram[OFFSET.kind] = kind;
  writeU32(datagram, OFFSET.receiver, receiver);
  writeU32(datagram, OFFSET.number, number);
  writeU32(datagram, OFFSET.floor, floor);
  datagram[OFFSET.acks] = acks.length;
  for (let index = 0; index < acks.length; index++) {
    writeU32(datagram, ACKS_START + ACK_BYTES * index, acks[index] as number);
  }
  datagram.set(body, start);
  return datagram;
}

/** Decodes a packet, whose body is a view of `datagram`. Returns undefined when the datagram is not valid. */
export function decodePacket(datagram: Uint8Array): WholeMessagePacket | undefined {
  const kind = datagram[OFFSET.kind] ?? 0;
  const count = datagram[OFFSET.acks] ?? ACKS_PER_PACKET_MAX + 1;
  const start = ACKS_START + ACK_BYTES * count;
  if (kind < PACKET_KIND.hello || kind > KIND_MAX) return undefined;
  if (count > ACKS_PER_PACKET_MAX || datagram.length < start) return undefined;
  const acks: number[] = [];
  for (let index = 0; index < count; index++) acks.push(readU32(datagram, ACKS_START + ACK_BYTES * index));
  return {
    kind: kind as WholeMessageKind,
    receiver: readU32(datagram, OFFSET.receiver),
    number: readU32(datagram, OFFSET.number),
    floor: readU32(datagram, OFFSET.floor),
    acks,
    body: datagram.subarray(start),
  };
}
