import { DATAGRAM_BYTES_MAX, DATAGRAM_BYTES_SAFE } from "../packets/packet.ts";

/** Half of the receive buffer is divided among this many busy links; losses make the others back off. */
export const BUSY_LINKS = 4;
/** Minimum window in safe-size datagrams, regardless of buffer size. */
const WINDOW_DATAGRAMS_MIN = 6;
/** A window holds at least this many of the largest datagrams, so that later ones reveal a loss. */
const DATAGRAMS_PER_WINDOW_MIN = 4;

/** Linux charges at least the buffer and a descriptor for each datagram; measured on 6.18. */
const CHARGES = [
  { bytesMax: 128, charge: 832 },
  { bytesMax: 640, charge: 1280 },
  { bytesMax: 1664, charge: 2304 },
] as const;
/** Above this size, the kernel stores a datagram in pages instead of one power-of-two block. */
const BLOCK_BYTES_MAX = 16_384;
const DESCRIPTOR_BYTES = 512;

/** Upper bound on the kernel receive buffer space used by a datagram of this size. */
export function chargeOf(datagramBytes: number): number {
  for (const { bytesMax, charge } of CHARGES) if (datagramBytes <= bytesMax) return charge;
  if (datagramBytes + DESCRIPTOR_BYTES <= BLOCK_BYTES_MAX) {
    return 2 ** Math.ceil(Math.log2(datagramBytes + DESCRIPTOR_BYTES)) + DESCRIPTOR_BYTES;
  }
  return datagramBytes + 2 * DATAGRAM_BYTES_SAFE;
}

/** The receive window offered to each peer, in charged bytes. */
export function windowOffered(receiveBufferBytes: number): number {
  const share = Math.floor(receiveBufferBytes / 2 / BUSY_LINKS);
  return Math.max(share, windowMin());
}

export function windowMin(): number {
  return WINDOW_DATAGRAMS_MIN * chargeOf(DATAGRAM_BYTES_SAFE);
}

/** The limits that the peer announced in its greeting. */
interface PeerLimits {
  readonly windowBytes: number;
  readonly datagramBytesMax: number;
}

/** The initial datagram size. Large datagrams are cheapest per byte, but safe only within one host. */
export function datagramBytesFor(peer: PeerLimits & { readonly isSameHost: boolean }): number {
  return peer.isSameHost ? datagramBytesWithin(peer) : DATAGRAM_BYTES_SAFE;
}

/** The largest size at which DATAGRAMS_PER_WINDOW_MIN datagrams fit the peer's window. */
export function datagramBytesWithin(peer: PeerLimits): number {
  const quarter = Math.floor(peer.windowBytes / DATAGRAMS_PER_WINDOW_MIN);
  let bytes = Math.min(DATAGRAM_BYTES_MAX, peer.datagramBytesMax, quarter);
  // Block sizes are powers of two, so a datagram just over half a block would waste the rest.
  while (bytes > DATAGRAM_BYTES_SAFE && chargeOf(bytes) > quarter) bytes -= DESCRIPTOR_BYTES;
  return Math.max(DATAGRAM_BYTES_SAFE, bytes);
}
