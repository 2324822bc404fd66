import { assert } from "../base/assert.ts";
import { GROUPS_MAX } from "../base/limits.ts";
import { type Address, TAG_BYTES } from "../base/seams.ts";
import type { Acknowledger } from "./delivery/acknowledger.ts";
import type { Cut, Outbox } from "./delivery/outbox.ts";
import { SentPacket, type SentPackets } from "./delivery/retransmit.ts";
import type { Drops } from "./drops.ts";
import { Fifo } from "./fifo.ts";
import { ACK_BLOCK_BYTES_MAX, ACK_BLOCK_BYTES_USUAL, writeEmptyAckBlock } from "./packets/ack-ranges.ts";
import {
  DATAGRAM_OVERHEAD_BYTES,
  FRAGMENT_OVERHEAD_BYTES,
  type FrameCursor,
  WHOLE_OVERHEAD_BYTES,
  writeClose,
  writeDatagram,
  writePing,
} from "./packets/frame.ts";
import { JOINED_PACKET_BYTES_MAX, type Joiner } from "./packets/joined-packets.ts";
import { U48_LIMIT } from "./packets/octets.ts";
import { DATAGRAM_BYTES_SAFE, PACKET_OFFSET, PACKET_TYPE, writeHeader } from "./packets/packet.ts";
import type { Protection } from "./packets/protection.ts";
import { chargeOf } from "./path/path.ts";
import type { PathSize } from "./path/path-size.ts";
import type { PathTally } from "./path/path-tally.ts";
import type { Windows } from "./path/windows.ts";
import type { Priority } from "./service.ts";

/** All groups tick together, and each may send a heartbeat, an acknowledgment and votes before the next flush. */
export const DATAGRAMS_QUEUED_MAX = 8 * GROUPS_MAX;
const MEASURING_PACKETS_MAX = 64;

/** Every packet reserves bytes for a ping or close frame. */
const SIGNAL_BYTES = 1;
const FIXED_BYTES = PACKET_OFFSET.payload + TAG_BYTES + ACK_BLOCK_BYTES_MAX + SIGNAL_BYTES;
/** A header, an empty ack block, a ping and the tag. No packet with a frame is shorter. */
export const CHALLENGE_BYTES = PACKET_OFFSET.payload + 1 + SIGNAL_BYTES + TAG_BYTES;
/** Minimum fill ratio at which a packet is padded for coalescing with the next. */
const PADDED_FROM_PART = 3 / 4;

/** State shared by all packers of an endpoint. */
export interface PackerContext {
  readonly transmit: (to: Address, datagram: Uint8Array) => void;
  /** Undefined if the network cannot send joined packets. */
  readonly joiner: Joiner | undefined;
  readonly drops: Drops;
  /** The buffer in which packets are assembled, one at a time. */
  readonly buffer: Uint8Array;
  /** A pool of unused packet records. */
  readonly spare: SentPacket[];
}

/** The destination of a link's packets. */
export interface Addressee {
  /** Updated when the peer migrates. */
  address: Address;
  /** The peer's connection ID, carried by outgoing packets. */
  readonly connection: number;
  /** The datagram size that is safe without probing. */
  readonly datagramBytes: number;
  /** Packet protection for both directions of the link. */
  readonly protection: Protection;
}

/** The link components used by a packer. */
export interface PackerParts {
  readonly acknowledger: Acknowledger;
  readonly outbox: Outbox;
  readonly sent: SentPackets;
  readonly windows: Windows;
  readonly size: PathSize;
  readonly tally: PathTally;
}

/** Assembles and transmits the packets of one link. */
export class Packer {
  readonly #context: PackerContext;
  readonly #peer: Addressee;
  readonly #parts: PackerParts;
  readonly #datagrams = new Fifo<Uint8Array>();
  #isPingDue = false;
  /** Probe packets ignore the windows, because the acknowledgements that would open them may be lost. */
  #probePackets = 0;
  /** The number of padded packets that `measure` still has to send. */
  #measuring = 0;
  #nowMs = 0;

  constructor(context: PackerContext, peer: Addressee, parts: PackerParts) {
    this.#context = context;
    this.#peer = peer;
    this.#parts = parts;
  }

  /** Queues a payload that is sent at most once. */
  addDatagram(payload: Uint8Array): void {
    const { drops } = this.#context;
    if (payload.length > this.#peer.datagramBytes - FIXED_BYTES - DATAGRAM_OVERHEAD_BYTES)
      return drops.count("datagram_too_large");
    if (this.#datagrams.length >= DATAGRAMS_QUEUED_MAX) {
      this.#datagrams.shift();
      drops.count("datagram_queue_full");
    }
    this.#datagrams.push(payload);
  }

  /** Makes the next flush elicit an acknowledgment. */
  ping(): void {
    this.#isPingDue = true;
  }

  /** Like `ping`, but allows this many packets in the next flush to exceed the windows. */
  probe(packets: number): void {
    this.#probePackets = packets;
    this.ping();
  }

  /** The next flush sends this many packets of the safe size, padded with pings. */
  measure(packets: number): void {
    this.#measuring = Math.min(this.#measuring + packets, MEASURING_PACKETS_MAX);
  }

  /** Transmits everything that the windows allow. */
  flush(nowMs: number): void {
    const { size } = this.#parts;
    this.#nowMs = nowMs;
    for (let bytes = size.takeProbe(); bytes !== undefined; bytes = size.takeProbe()) this.#tryPath(bytes);
    while (this.#emit(false));
    this.#context.joiner?.flush(this.#peer.address);
    this.#probePackets = 0;
  }

  /** Transmits an ack-eliciting packet of CHALLENGE_BYTES with no data. */
  challenge(nowMs: number): void {
    const { buffer, spare } = this.#context;
    const record = spare.pop() ?? new SentPacket();
    const length = writePing(buffer, writeEmptyAckBlock(buffer, PACKET_OFFSET.payload));
    record.isProbe = true;
    this.#nowMs = nowMs;
    this.#number(length, record, true);
    this.#transmit(length, "alone");
  }

  /** Transmits the last packet. Call right after `flush`. */
  close(): void {
    this.#emit(true);
  }

  /** Returns a completed packet's record to the pool. */
  recycle(packet: SentPacket): void {
    packet.reset();
    this.#context.spare.push(packet);
  }

  /** Assembles and transmits one packet. Returns false if there is nothing to send or the window is full. */
  #emit(isLast: boolean): boolean {
    const { acknowledger, outbox, windows, tally } = this.#parts;
    const isProbe = this.#probePackets > 0;
    const isOpen = this.#isPingDue || isProbe || windows.isOpen;
    const hasPrompt = isOpen && outbox.hasWork("prompt");
    const isBackground = isOpen && this.#isBackgroundNext(hasPrompt) && outbox.hasWork("background");
    const carries = hasPrompt || isBackground;
    const isMeasure = this.#measuring > 0;
    const isWanted = carries || isMeasure || this.#isPingDue || this.#datagrams.length > 0 || isLast;
    if (!isWanted && !acknowledger.isDue(this.#nowMs)) return false;
    const { buffer, spare } = this.#context;
    const record = spare.pop() ?? new SentPacket();
    const cursor = this.#cursorAfter(this.#writeAcks(record));
    record.isProbe = isProbe;
    if (isProbe) this.#probePackets--;
    const isPing = this.#isPingDue || isMeasure;
    if (isPing) cursor.offset = writePing(buffer, cursor.offset);
    this.#isPingDue = false;
    const hasDatagrams = this.#datagrams.length > 0;
    this.#packDatagrams(cursor);
    if (carries) this.#pack(cursor, record, isBackground ? "background" : "prompt");
    if (isMeasure) this.#fill(cursor);
    if (isLast) cursor.offset = writeClose(buffer, cursor.offset);
    const isFollowed = carries && !isLast && this.#padToJoin(cursor);
    const isEliciting = isPing || record.messages.length > 0;
    // Heartbeats and acknowledgements are never retransmitted, and a few lost in a row depose a leader.
    // The peer's replay window drops the second copy when both arrive.
    const isDoubled = tally.isLossy && (hasDatagrams || !isEliciting);
    this.#number(cursor.offset, record, isEliciting);
    this.#transmit(cursor.offset, isDoubled ? "twice" : isFollowed ? "followed" : "alone");
    return true;
  }

  #joins(): boolean {
    return this.#context.joiner !== undefined && this.#parts.size.bytes <= JOINED_PACKET_BYTES_MAX;
  }

  /** Fragments reserve space for the longest ack block. So do all joinable packets, so that their lengths can be equal. */
  #cursorAfter(offset: number): FrameCursor {
    const ackBytes = Math.max(offset - PACKET_OFFSET.payload, ACK_BLOCK_BYTES_USUAL);
    const unused = this.#joins() ? Math.max(0, ACK_BLOCK_BYTES_MAX - ackBytes - SIGNAL_BYTES) : 0;
    const end = this.#parts.size.bytes - TAG_BYTES - SIGNAL_BYTES - unused;
    return { bytes: this.#context.buffer, offset, end };
  }

  /** Fills a nearly full packet with pings if more messages wait, and returns whether it did. */
  #padToJoin(cursor: FrameCursor): boolean {
    const { outbox } = this.#parts;
    if (!this.#joins() || cursor.offset < cursor.end * PADDED_FROM_PART) return false;
    if (!outbox.hasWork("prompt") && !outbox.hasWork("background")) return false;
    while (cursor.offset < cursor.end) cursor.offset = writePing(cursor.bytes, cursor.offset);
    return true;
  }

  #isBackgroundNext(hasPrompt: boolean): boolean {
    return this.#probePackets > 0 ? !hasPrompt : this.#parts.windows.isBackgroundNext(hasPrompt);
  }

  #pack(cursor: FrameCursor, record: SentPacket, priority: Priority): void {
    const { windows, outbox } = this.#parts;
    windows.onPacked(priority);
    record.isBackground = priority === "background";
    if (priority === "prompt") outbox.pack(cursor, record);
    else outbox.packBackground(cursor, record);
  }

  /** Pads the packet to the safe size. */
  #fill(cursor: FrameCursor): void {
    this.#measuring--;
    const end = Math.min(cursor.end, DATAGRAM_BYTES_SAFE - TAG_BYTES - SIGNAL_BYTES);
    while (cursor.offset < end) cursor.offset = writePing(cursor.bytes, cursor.offset);
  }

  /** Sends an MTU probe: a packet of this size that holds only padding. */
  #tryPath(bytes: number): void {
    const { buffer, spare } = this.#context;
    const record = spare.pop() ?? new SentPacket();
    record.isProbe = true;
    record.triesPath = true;
    let offset = this.#writeAcks(record);
    while (offset < bytes - TAG_BYTES) offset = writePing(buffer, offset);
    this.#number(offset, record, true);
    this.#transmit(offset, "alone");
  }

  #writeAcks(record: SentPacket): number {
    const { buffer } = this.#context;
    const { acknowledger } = this.#parts;
    if (!acknowledger.hasNews) return writeEmptyAckBlock(buffer, PACKET_OFFSET.payload);
    record.acknowledges = acknowledger.largest;
    return acknowledger.write(buffer, PACKET_OFFSET.payload, this.#nowMs);
  }

  #packDatagrams(cursor: FrameCursor): void {
    for (let next = this.#datagrams.peek(); next !== undefined; next = this.#datagrams.peek()) {
      if (cursor.offset + DATAGRAM_OVERHEAD_BYTES + next.length > cursor.end) return;
      cursor.offset = writeDatagram(cursor.bytes, cursor.offset, next);
      this.#datagrams.shift();
    }
  }

  /** Writes the header of the buffered packet, and tracks the packet if it needs an acknowledgement. */
  #number(length: number, record: SentPacket, isEliciting: boolean): void {
    const { buffer } = this.#context;
    const { sent, size } = this.#parts;
    const { connection } = this.#peer;
    const number = sent.next;
    assert(number < U48_LIMIT, "packet numbers never run out");
    assert(length + TAG_BYTES <= size.bytes || record.triesPath, "a packet fits its path");
    writeHeader(buffer, { type: PACKET_TYPE.data, receiver: connection, number });
    if (isEliciting) {
      record.number = number;
      record.sentMs = this.#nowMs;
      record.bytes = length + TAG_BYTES;
      record.charge = chargeOf(record.bytes);
      sent.add(record);
    } else {
      sent.add(undefined);
      this.recycle(record);
    }
  }

  #transmit(length: number, how: "alone" | "followed" | "twice"): void {
    const { buffer, transmit, joiner } = this.#context;
    const { address, protection } = this.#peer;
    const datagram = protection.seal(buffer, length);
    if (joiner === undefined) transmit(address, datagram);
    else joiner.add(address, datagram, how === "followed");
    if (how === "twice") transmit(address, datagram);
  }
}

/** How messages are fragmented for packets of this size. */
export function cutFor(datagramBytes: number): Cut {
  return {
    wholeBytesMax: datagramBytes - FIXED_BYTES - WHOLE_OVERHEAD_BYTES,
    pieceBytes: datagramBytes - FIXED_BYTES - FRAGMENT_OVERHEAD_BYTES,
  };
}
