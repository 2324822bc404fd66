import { TAG_BYTES } from "../../base/seams.ts";
import { readU32, readU48, writeU32, writeU48 } from "./octets.ts";

/**
 * The layout of every datagram, integers big-endian:
 *
 * ```
 * 0   version   u8    magic in the upper half, format version in the lower
 * 1   type      u8    PACKET_TYPE; the highest bit of an encrypted data packet is the phase of its keys
 * 2   receiver  u32   connection id that the receiver chose; 0 in a hello, which knows none
 * 6   number    u48   per link and direction, never reused; 0 in the handshake
 * 12  payload         of a handshake (plain-handshake.ts, sealed-handshake.ts), or an ack block (ack-ranges.ts) and
 *                     then frames (frame.ts)
 * -16 tag             of the protection in use: the last 16 bytes
 * ```
 *
 * The first 12 bytes are never encrypted, because they select the keys and form the nonce.
 */
export const PACKET_OFFSET = { version: 0, type: 1, receiver: 2, number: 6, payload: 12 } as const;

export const PACKET_VERSION = 0xd1;
/** The bits of the version byte that are the same in every version. */
export const MAGIC_BITS = 0xf0;
export const PACKET_TYPE = {
  hello: 1,
  reply: 2,
  refusal: 3,
  data: 4,
  sealedHello: 5,
  sealedReply: 6,
  hint: 7,
  cookie: 8,
  echoRequest: 9,
  echoReply: 10,
  relayedHello: 11,
} as const;
export const PHASE_BIT = 0x80;
export type PacketType = (typeof PACKET_TYPE)[keyof typeof PACKET_TYPE];

/** Unencrypted packets also reserve space for a cipher tag, so that all packets have the same layout. */
export const PACKET_BYTES_MIN = PACKET_OFFSET.payload + TAG_BYTES;
/** Every path must carry datagrams of this size. Source: RFC 9000, 14. */
export const DATAGRAM_BYTES_SAFE = 1200;
/** Below UDP's limit of 65,507 bytes, and a multiple of the page size. */
export const DATAGRAM_BYTES_MAX = 61_440;

export interface PacketHeader {
  readonly type: PacketType;
  readonly receiver: number;
  readonly number: number;
}

export function writeHeader(bytes: Uint8Array, header: PacketHeader): void {
  bytes[PACKET_OFFSET.version] = PACKET_VERSION;
  bytes[PACKET_OFFSET.type] = header.type;
  writeU32(bytes, PACKET_OFFSET.receiver, header.receiver);
  writeU48(bytes, PACKET_OFFSET.number, header.number);
}

/** `at` is where the packet begins. */
export function isDataPacket(datagram: Uint8Array, at = 0): boolean {
  return ((datagram[at + PACKET_OFFSET.type] ?? 0) & ~PHASE_BIT) === PACKET_TYPE.data;
}

export function receiverOf(datagram: Uint8Array): number {
  return readU32(datagram, PACKET_OFFSET.receiver);
}

export function numberOf(datagram: Uint8Array): number {
  return readU48(datagram, PACKET_OFFSET.number);
}
