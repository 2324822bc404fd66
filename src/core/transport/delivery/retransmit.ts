import { assert } from "../../base/assert.ts";
import { Fifo } from "../fifo.ts";
import type { AckBlock } from "../packets/ack-ranges.ts";
import type { Outgoing } from "./outgoing.ts";

/** A packet is lost once this many later ones were acknowledged. Source: RFC 9002, 6.1.1. */
const PACKET_THRESHOLD = 3;

/** Values in `SentPacket.parts` other than fragment indexes. */
export const PART_WHOLE = -1;
export const PART_ABANDON = -2;

/** An unacknowledged packet. Records are pooled. */
export class SentPacket {
  number = 0;
  sentMs = 0;
  bytes = 0;
  /** The bytes charged to the peer's receive buffer. */
  charge = 0;
  /** The highest peer packet number that this packet acknowledged, or -1. */
  acknowledges = -1;
  /** The loss of a probe does not shrink the congestion window. */
  isProbe = false;
  isBackground = false;
  /** Whether it is an MTU probe. */
  triesPath = false;
  /** `parts[i]` of `messages[i]`: a fragment's index, PART_WHOLE or PART_ABANDON. */
  readonly messages: Outgoing[] = [];
  readonly parts: number[] = [];

  carry(message: Outgoing, part: number): void {
    this.messages.push(message);
    this.parts.push(part);
  }

  /** Clears the packet's content. */
  carryNothing(): void {
    // Setting the length to 0 would free the arrays' memory, which the next packet needs again.
    while (this.messages.pop() !== undefined) this.parts.pop();
  }

  reset(): void {
    this.carryNothing();
    this.acknowledges = -1;
    this.isProbe = false;
    this.triesPath = false;
    this.isBackground = false;
  }
}

/** Marks an acknowledged packet until all earlier ones are acknowledged or lost. */
const ACKED = new SentPacket();

/**
 * Tracks in-flight packets by number and detects losses. Non-ack-eliciting packets have a number but no record. Source:
 * RFC 9002, 6.1.
 */
export class SentPackets {
  /** Record of packet `#base + i` at index `i`. The first one, if any, is in flight. */
  readonly #records = new Fifo<SentPacket | undefined>();
  #base = 0;
  #largestAcked = -1;
  /** The packet that was last declared lost; -1 before the first. */
  #lastLost = -1;
  #isReordering = false;
  #bytes = 0;
  #charge = 0;
  #backgroundCharge = 0;
  /** The most recently skipped packet numbers. The upper bound is exclusive. */
  #skippedFrom = -1;
  #skippedTo = -1;

  get bytes(): number {
    return this.#bytes;
  }

  get charge(): number {
    return this.#charge;
  }

  /** The part of `charge` used by background packets. */
  get backgroundCharge(): number {
    return this.#backgroundCharge;
  }

  get oldest(): SentPacket | undefined {
    return this.#records.peek();
  }

  /** The next packet number. */
  get next(): number {
    return this.#base + this.#records.length;
  }

  /** Whether a packet arrived after it was declared lost. If so, only time-based loss detection is used. */
  get isReordering(): boolean {
    return this.#isReordering;
  }

  get largestAcked(): number {
    return this.#largestAcked;
  }

  /** Whether the peer has yet to acknowledge a packet sent after the last `skip`. */
  get isSkipUnanswered(): boolean {
    return this.#largestAcked < this.#skippedTo;
  }

  /** Abandons all packets in flight and skips the next `count` packet numbers. */
  skip(count: number, onGivenUp: (packet: SentPacket) => void): void {
    this.#skippedFrom = this.next;
    for (let number = this.#base; number < this.#skippedFrom; number++) {
      const packet = this.#take(number, undefined);
      if (packet !== undefined) onGivenUp(packet);
    }
    this.#advance();
    this.#base += count;
    this.#skippedTo = this.#base;
  }

  /** `packet` is undefined for a non-ack-eliciting packet. */
  add(packet: SentPacket | undefined): void {
    if (packet === undefined) {
      if (this.oldest === undefined) this.#base++;
      else this.#records.push(undefined);
      return;
    }
    assert(packet.number === this.next, "packet numbers are used in order, once");
    this.#records.push(packet);
    this.#bytes += packet.bytes;
    this.#charge += packet.charge;
    if (packet.isBackground) this.#backgroundCharge += packet.charge;
  }

  /**
   * Whether the block's newest packet was never sent. A skipped number counts as never sent. Otherwise a peer could
   * find the next number by bisection.
   */
  isImpossible(block: AckBlock): boolean {
    if (block.count === 0) return false;
    const newest = block.highs[0] as number;
    return newest >= this.next || (newest >= this.#skippedFrom && newest < this.#skippedTo);
  }

  /** Removes the packets that the block acknowledges, newest first. */
  acknowledge(block: AckBlock, onAcked: (packet: SentPacket) => void): void {
    for (let index = 0; index < block.count; index++) {
      const high = block.highs[index] as number;
      if (this.#lastLost <= high && this.#lastLost >= (block.lows[index] as number))
        this.#isReordering = true;
      if (high < this.#base) break;
      if (high > this.#largestAcked) this.#largestAcked = high;
      const low = Math.max(this.#base, block.lows[index] as number);
      for (let number = high; number >= low; number--) {
        const packet = this.#take(number, ACKED);
        if (packet !== undefined) onAcked(packet);
      }
    }
    this.#advance();
  }

  /**
   * Removes lost packets, oldest first: those behind an acknowledged one by three numbers, or sent by
   * `sentBeforeMs`. Returns the longest time span in which every packet was lost.
   */
  detectLost(sentBeforeMs: number, onLost: (packet: SentPacket) => void): number {
    let nothingSinceMs = Number.POSITIVE_INFINITY;
    let nothingMs = 0;
    for (let number = this.#base; number < this.#largestAcked; number++) {
      const packet = this.#records.get(number - this.#base);
      if (packet === ACKED) nothingSinceMs = Number.POSITIVE_INFINITY;
      if (packet === undefined || packet === ACKED) continue;
      const isOvertaken = !this.#isReordering && number <= this.#largestAcked - PACKET_THRESHOLD;
      if (!isOvertaken && packet.sentMs > sentBeforeMs) break;
      this.#lastLost = number;
      this.#take(number, undefined);
      nothingSinceMs = Math.min(nothingSinceMs, packet.sentMs);
      nothingMs = Math.max(nothingMs, packet.sentMs - nothingSinceMs);
      onLost(packet);
    }
    this.#advance();
    return nothingMs;
  }

  /** The oldest packet whose content has not been retransmitted. */
  oldestCarrier(): SentPacket | undefined {
    for (let at = 0; at < this.#records.length; at++) {
      const packet = this.#records.get(at);
      if (packet !== undefined && packet.messages.length > 0) return packet;
    }
    return undefined;
  }

  #take(number: number, successor: SentPacket | undefined): SentPacket | undefined {
    const at = number - this.#base;
    assert(at < this.#records.length, "only a packet that was sent is acknowledged or lost");
    const packet = this.#records.get(at);
    if (packet === undefined || packet === ACKED) return undefined;
    assert(packet.number === number, "a sent packet is stored under its number");
    this.#records.set(at, successor);
    this.#bytes -= packet.bytes;
    this.#charge -= packet.charge;
    if (packet.isBackground) this.#backgroundCharge -= packet.charge;
    return packet;
  }

  #advance(): void {
    const records = this.#records;
    while (records.length > 0 && (records.peek() === undefined || records.peek() === ACKED)) {
      records.shift();
      this.#base++;
    }
  }
}
