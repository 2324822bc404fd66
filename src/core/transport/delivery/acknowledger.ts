import { AckRanges } from "../packets/ack-ranges.ts";
import { ACK_DELAY_MS } from "./rtt.ts";

/** A sender's minimum congestion window. */
export const WINDOW_DATAGRAMS_MIN = 4;
/** Acknowledge immediately after this many small packets... */
const PACKETS_MAX = 10;
/** ...or this many full ones, so that a sender at its smallest window never waits for a timer, even in the background. */
const FULL_PACKETS_MAX = WINDOW_DATAGRAMS_MIN / 2;

/** Decides when received packets are acknowledged. Source: RFC 9000, 13.2. */
export class Acknowledger {
  readonly #ranges = new AckRanges();
  readonly #bytesMax: number;
  /** The sender's packet size may have increased. */
  #longestBytes: number;
  #mayGetReply = false;
  #packets = 0;
  #bytes = 0;
  #sinceMs = 0;
  #largestMs = 0;
  #isGapSeen = false;
  #isGapUnreported = false;

  /** `datagramBytes` is the size of a full packet. */
  constructor(datagramBytes: number) {
    this.#bytesMax = FULL_PACKETS_MAX * datagramBytes;
    this.#longestBytes = datagramBytes;
  }

  /** When the delayed acknowledgement is due. */
  get dueMs(): number {
    return this.#packets > 0 ? this.#sinceMs + ACK_DELAY_MS : Number.POSITIVE_INFINITY;
  }

  /**
   * Whether the next packet includes an ack block. A gap is reported even if no packet asked for an acknowledgement,
   * because a node of version 0.2 sends no large packets to a client's new address until the client has acknowledged
   * something.
   */
  get hasNews(): boolean {
    return this.#packets > 0 || this.#isGapUnreported;
  }

  /** The largest packet number received, or -1. */
  get largest(): number {
    return this.#ranges.largest;
  }

  /** `isEliciting`: whether the packet is ack-eliciting. */
  onReceived(number: number, packet: { bytes: number; isEliciting: boolean }, nowMs: number): void {
    const expected = this.#ranges.largest + 1;
    this.#ranges.add(number);
    if (number >= expected) this.#largestMs = nowMs;
    if (number > expected) this.#isGapUnreported = true;
    if (!packet.isEliciting) return;
    if (number !== expected) this.#isGapSeen = true;
    if (this.#packets === 0) this.#sinceMs = nowMs;
    this.#packets++;
    this.#bytes += packet.bytes;
    this.#longestBytes = Math.max(this.#longestBytes, packet.bytes);
    this.#mayGetReply = false;
  }

  /** Call when a packet completes a message. The reply can piggyback the acknowledgement for a full minimum window. */
  onMessage(): void {
    this.#mayGetReply = true;
  }

  /** Whether the acknowledgement must be sent now, even in an otherwise empty packet. */
  isDue(nowMs: number): boolean {
    if (this.#packets === 0) return false;
    const bytesMax = this.#mayGetReply ? WINDOW_DATAGRAMS_MIN * this.#longestBytes : this.#bytesMax;
    if (this.#isGapSeen || this.#packets >= PACKETS_MAX || this.#bytes >= bytesMax) return true;
    return nowMs - this.#sinceMs >= ACK_DELAY_MS;
  }

  /** Writes the ack block, returns the offset after it, and counts everything as acknowledged. */
  write(bytes: Uint8Array, offset: number, nowMs: number): number {
    this.#packets = 0;
    this.#bytes = 0;
    this.#isGapSeen = false;
    this.#isGapUnreported = false;
    return this.#ranges.write(bytes, offset, Math.max(0, nowMs - this.#largestMs));
  }

  /** The peer has received our acknowledgments up to this number. */
  onHeard(number: number): void {
    this.#ranges.forgetThrough(number);
  }
}
