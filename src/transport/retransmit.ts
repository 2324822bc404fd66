import { assert } from "../base/assert.ts";
import type { AckBlock } from "./ack-ranges.ts";
import { Fifo } from "./fifo.ts";
import type { Outgoing } from "./outgoing.ts";

/** A packet is lost once this many later ones were acknowledged. Source: RFC 9002, 6.1.1. */
const PACKET_THRESHOLD = 3;

/** Parts of a packet that are no fragment index. */
export const PART_WHOLE = -1;
export const PART_ABANDON = -2;

/** One packet that awaits its acknowledgement; records are used again. */
export class SentPacket {
  number = 0;
  sentMs = 0;
  bytes = 0;
  /** What it takes from the peer's receive buffer. */
  charge = 0;
  /** The newest of the peer's numbers that it acknowledged; -1 when none. */
  acknowledges = -1;
  /** Left only to see whether it arrives: its loss says nothing of how much the path carries. */
  isProbe = false;
  /** Left to see whether the path carries a packet so large. */
  triesPath = false;
  /** `parts[i]` of `messages[i]`: a fragment's index, PART_WHOLE or PART_ABANDON. */
  readonly messages: Outgoing[] = [];
  readonly parts: number[] = [];

  carry(message: Outgoing, part: number): void {
    this.messages.push(message);
    this.parts.push(part);
  }

  /** What it carried goes in other packets. */
  carryNothing(): void {
    // Setting the length to 0 would free the arrays' memory, which the next packet needs again.
    while (this.messages.pop() !== undefined) this.parts.pop();
  }

  reset(): void {
    this.carryNothing();
    this.acknowledges = -1;
    this.isProbe = false;
    this.triesPath = false;
  }
}

/** Stands where an acknowledged packet was, until everything before it is gone, too. */
const ACKED = new SentPacket();

/**
 * The packets in flight, by number, and which of them are lost. Packets that ask for no acknowledgement have
 * a number but no record. Source: RFC 9002, 6.1.
 */
export class SentPackets {
  /** Record of packet `#base + i` at index `i`. The first one, if any, is in flight. */
  readonly #records = new Fifo<SentPacket | undefined>();
  #base = 0;
  #largestAcked = -1;
  #bytes = 0;
  #charge = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get charge(): number {
    return this.#charge;
  }

  get oldest(): SentPacket | undefined {
    return this.#records.peek();
  }

  /** The number that the next packet must bear. */
  get next(): number {
    return this.#base + this.#records.length;
  }

  get largestAcked(): number {
    return this.#largestAcked;
  }

  /** `packet` is undefined when nobody waits for its acknowledgement. */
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
  }

  /** Whether the block speaks of packets that were never sent. */
  isImpossible(block: AckBlock): boolean {
    return block.count > 0 && (block.highs[0] as number) >= this.next;
  }

  /** Takes out what the block acknowledges, newest first. */
  acknowledge(block: AckBlock, onAcked: (packet: SentPacket) => void): void {
    for (let index = 0; index < block.count; index++) {
      const high = block.highs[index] as number;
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
   * Takes out, oldest first, what is lost: three later ones or one much later one were acknowledged. Answers how
   * long nothing arrived: the longest time between two of the lost with no acknowledged one between them.
   */
  detectLost(sentBeforeMs: number, onLost: (packet: SentPacket) => void): number {
    let nothingSinceMs = Number.POSITIVE_INFINITY;
    let nothingMs = 0;
    for (let number = this.#base; number < this.#largestAcked; number++) {
      const packet = this.#records.get(number - this.#base);
      if (packet === ACKED) nothingSinceMs = Number.POSITIVE_INFINITY;
      if (packet === undefined || packet === ACKED) continue;
      if (number > this.#largestAcked - PACKET_THRESHOLD && packet.sentMs > sentBeforeMs) continue;
      this.#take(number, undefined);
      nothingSinceMs = Math.min(nothingSinceMs, packet.sentMs);
      nothingMs = Math.max(nothingMs, packet.sentMs - nothingSinceMs);
      onLost(packet);
    }
    this.#advance();
    return nothingMs;
  }

  /** The oldest packet that still answers for what it carried. */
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
    assert(packet.number === number, "a sent packet lies at its number");
    this.#records.set(at, successor);
    this.#bytes -= packet.bytes;
    this.#charge -= packet.charge;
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
