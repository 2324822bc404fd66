import { readU16, readU48, writeU16, writeU48 } from "./octets.ts";

/**
 * The frames of a data packet, which fill the payload after the ack block:
 *
 * | type | fields | meaning |
 * |---|---|---|
 * | whole | id u48, length u16, body | a message in one piece |
 * | fragment | id u48, index u16, count u16, length u16, body | piece `index` of `count` |
 * | datagram | length u16, body | unreliable |
 * | ping | | asks for an acknowledgement |
 * | abandon | id u48 | no more fragments of this message will come |
 * | close | | this side has ended the link |
 *
 * Whole and fragmented messages have separate ids, each from 0. All frames except datagram and close are ack-eliciting.
 */
export const FRAME_TYPE = { whole: 1, fragment: 2, datagram: 3, ping: 4, abandon: 5, close: 6 } as const;

export const WHOLE_OVERHEAD_BYTES = 9;
export const FRAGMENT_OVERHEAD_BYTES = 13;
export const DATAGRAM_OVERHEAD_BYTES = 3;
export const ABANDON_BYTES = 7;

/** Offsets within a frame. */
export const WHOLE_OFFSET = { id: 1, length: 7, body: 9 } as const;
export const FRAGMENT_OFFSET = { id: 1, index: 7, count: 9, length: 11, body: 13 } as const;
export const DATAGRAM_OFFSET = { length: 1, body: 3 } as const;
export const ABANDON_OFFSET = { id: 1 } as const;

/** The writable frame area of a packet: `[offset, end)` in `bytes`. */
export interface FrameCursor {
  readonly bytes: Uint8Array;
  offset: number;
  readonly end: number;
}

/** Identifies a fragment's message and its position within it. */
export interface FragmentPosition {
  readonly id: number;
  readonly index: number;
  readonly count: number;
}

/** Each writer returns the offset after its frame; the caller has checked that it fits. */
export function writeWhole(bytes: Uint8Array, offset: number, id: number, body: Uint8Array): number {
  bytes[offset] = FRAME_TYPE.whole;
  writeU48(bytes, offset + WHOLE_OFFSET.id, id);
  writeU16(bytes, offset + WHOLE_OFFSET.length, body.length);
  bytes.set(body, offset + WHOLE_OFFSET.body);
  return offset + WHOLE_OVERHEAD_BYTES + body.length;
}

/** Fragments must not be empty, or the reader rejects them. */
export function writeFragment(
  bytes: Uint8Array,
  offset: number,
  place: FragmentPosition,
  body: Uint8Array,
): number {
  bytes[offset] = FRAME_TYPE.fragment;
  writeU48(bytes, offset + FRAGMENT_OFFSET.id, place.id);
  writeU16(bytes, offset + FRAGMENT_OFFSET.index, place.index);
  writeU16(bytes, offset + FRAGMENT_OFFSET.count, place.count);
  writeU16(bytes, offset + FRAGMENT_OFFSET.length, body.length);
  bytes.set(body, offset + FRAGMENT_OFFSET.body);
  return offset + FRAGMENT_OVERHEAD_BYTES + body.length;
}

export function writeDatagram(bytes: Uint8Array, offset: number, body: Uint8Array): number {
  bytes[offset] = FRAME_TYPE.datagram;
  writeU16(bytes, offset + DATAGRAM_OFFSET.length, body.length);
  bytes.set(body, offset + DATAGRAM_OFFSET.body);
  return offset + DATAGRAM_OVERHEAD_BYTES + body.length;
}

export function writePing(bytes: Uint8Array, offset: number): number {
  bytes[offset] = FRAME_TYPE.ping;
  return offset + 1;
}

export function writeAbandon(bytes: Uint8Array, offset: number, id: number): number {
  bytes[offset] = FRAME_TYPE.abandon;
  writeU48(bytes, offset + ABANDON_OFFSET.id, id);
  return offset + ABANDON_BYTES;
}

export function writeClose(bytes: Uint8Array, offset: number): number {
  bytes[offset] = FRAME_TYPE.close;
  return offset + 1;
}

/** The offset after the frame at `offset`; -1 when it is malformed or runs over the end. */
export function frameEnd(bytes: Uint8Array, offset: number): number {
  const end = offset + frameBytes(bytes, offset);
  return end > offset && end <= bytes.length ? end : -1;
}

/** Validates all frames from `offset` on. A packet with any malformed frame has no effect. */
export function inspectFrames(bytes: Uint8Array, offset: number): "malformed" | "eliciting" | "silent" {
  let isEliciting = false;
  let at = offset;
  while (at >= 0 && at < bytes.length) {
    const type = bytes[at];
    if (type !== FRAME_TYPE.datagram && type !== FRAME_TYPE.close) isEliciting = true;
    at = frameEnd(bytes, at);
  }
  if (at !== bytes.length) return "malformed";
  return isEliciting ? "eliciting" : "silent";
}

/** The caller has checked that the fragment's header is complete. */
export function readFragmentPosition(bytes: Uint8Array, offset: number): FragmentPosition {
  return {
    id: readU48(bytes, offset + FRAGMENT_OFFSET.id),
    index: readU16(bytes, offset + FRAGMENT_OFFSET.index),
    count: readU16(bytes, offset + FRAGMENT_OFFSET.count),
  };
}

/** 0 for an unknown type, a truncated header, or an invalid index, count or length. */
function frameBytes(bytes: Uint8Array, offset: number): number {
  const leftBytes = bytes.length - offset;
  switch (bytes[offset]) {
    case FRAME_TYPE.whole:
      if (leftBytes < WHOLE_OVERHEAD_BYTES) return 0;
      return WHOLE_OVERHEAD_BYTES + readU16(bytes, offset + WHOLE_OFFSET.length);
    case FRAME_TYPE.fragment: {
      if (leftBytes < FRAGMENT_OVERHEAD_BYTES) return 0;
      const { index, count } = readFragmentPosition(bytes, offset);
      const length = readU16(bytes, offset + FRAGMENT_OFFSET.length);
      return count >= 2 && index < count && length > 0 ? FRAGMENT_OVERHEAD_BYTES + length : 0;
    }
    case FRAME_TYPE.datagram:
      if (leftBytes < DATAGRAM_OVERHEAD_BYTES) return 0;
      return DATAGRAM_OVERHEAD_BYTES + readU16(bytes, offset + DATAGRAM_OFFSET.length);
    case FRAME_TYPE.abandon:
      return ABANDON_BYTES;
    case FRAME_TYPE.ping:
    case FRAME_TYPE.close:
      return 1;
    default:
      return 0;
  }
}
