import { type Address, type Crypto, TAG_BYTES } from "../../base/seams.ts";
import { readU32 } from "./octets.ts";
import {
  DATAGRAM_BYTES_MAX,
  isDataPacket,
  PACKET_BYTES_MIN,
  PACKET_OFFSET,
  PACKET_VERSION,
  receiverOf,
} from "./packet.ts";
import { hasChecksumTag } from "./protection.ts";

/**
 * Packets are *joined* when they are stored back to back in one buffer, all of one length except for a shorter last one.
 * The system sends such a buffer with one call, and it may deliver the packets of any sender that way.
 */

/** The payload of a jumbo frame. Longer packets travel only within a host, and are never joined. */
export const JOINED_PACKET_BYTES_MAX = 8952;

type Transmit = (to: Address, datagram: Uint8Array) => void;
type TransmitJoined = (to: Address, packets: Uint8Array, packetBytes: number) => void;

/** Coalesces a link's consecutive packets. */
export class Joiner {
  readonly #transmit: Transmit;
  readonly #transmitJoined: TransmitJoined;
  readonly #buffer = new Uint8Array(DATAGRAM_BYTES_MAX);
  #length = 0;
  #packetBytes = 0;

  constructor(transmit: Transmit, transmitJoined: TransmitJoined) {
    this.#transmit = transmit;
    this.#transmitJoined = transmitJoined;
  }

  /** With `isFollowed`, the packet is buffered for coalescing with others to the same address, until `flush`. */
  add(to: Address, packet: Uint8Array, isFollowed: boolean): void {
    if (packet.length > this.#packetBytes || this.#length + packet.length > DATAGRAM_BYTES_MAX)
      this.flush(to);
    if (this.#length === 0 && !isFollowed) return this.#transmit(to, packet);
    if (this.#length === 0) this.#packetBytes = packet.length;
    this.#buffer.set(packet, this.#length);
    this.#length += packet.length;
    if (packet.length < this.#packetBytes || !isFollowed) this.flush(to);
  }

  flush(to: Address): void {
    if (this.#length === 0) return;
    const packets = this.#buffer.subarray(0, this.#length);
    this.#length = 0;
    if (packets.length === this.#packetBytes) this.#transmit(to, packets);
    else this.#transmitJoined(to, packets, this.#packetBytes);
  }
}

/** Splits a possibly coalesced datagram into packet views. */
export function packetsIn(datagram: Uint8Array, crypto: Pick<Crypto, "crc32">): readonly Uint8Array[] {
  const bytes = firstPacketBytes(datagram, crypto);
  if (bytes === datagram.length) return [datagram];
  const packets = [];
  for (let at = 0; at < datagram.length; at += bytes) packets.push(datagram.subarray(at, at + bytes));
  return packets;
}

/**
 * Node does not expose the segment size, so this searches for the second packet. Ciphertext matches the link's header
 * with a probability of 2^-47 per offset. Plaintext may contain anything, so the first packet's checksum is verified in
 * that case. An encrypted packet that is joined with one of another link counts as lost.
 */
function firstPacketBytes(datagram: Uint8Array, crypto: Pick<Crypto, "crc32">): number {
  const last = Math.min(datagram.length - PACKET_BYTES_MIN, JOINED_PACKET_BYTES_MAX);
  const isEncrypted = !hasChecksumTag(datagram, datagram.length);
  let checksum = 0;
  let summed = 0;
  for (let at = PACKET_BYTES_MIN; at <= last; at++) {
    if (datagram[at] !== PACKET_VERSION) continue;
    if (hasChecksumTag(datagram, at)) {
      checksum = crypto.crc32(datagram.subarray(summed, at - TAG_BYTES), checksum);
      summed = at - TAG_BYTES;
      if (checksum === readU32(datagram, summed)) return at;
    } else if (isEncrypted && continuesLink(datagram, at)) return at;
  }
  return datagram.length;
}

function continuesLink(datagram: Uint8Array, at: number): boolean {
  return (
    isDataPacket(datagram, at) && readU32(datagram, at + PACKET_OFFSET.receiver) === receiverOf(datagram)
  );
}
