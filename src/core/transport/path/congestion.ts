import { WINDOW_DATAGRAMS_MIN } from "../delivery/acknowledger.ts";

const WINDOW_DATAGRAMS_INITIAL = 10;
const REDUCTION = 0.7;
/**
 * Up to this window, loss without queueing delay counts as random. Otherwise 20 % loss would shrink the
 * window to its minimum, which is too small for a cluster's heartbeats and votes.
 */
const CHANCE_BYTES = 65_536;

/** Fractional window growth per round trip when there is no queueing. Otherwise it grows by one datagram. */
const GROWTH_WITHOUT_QUEUE = 1 / 16;

/** Signals of congestion other than loss. */
export interface PathSigns {
  /** The round-trip time shows queueing delay. */
  readonly isQueueing: boolean;
  /** Maximum bytes delivered in a recent round trip. */
  readonly bestBytes: number;
  /** Throughput still increases with the window. */
  readonly isGrowing: boolean;
}

/**
 * The congestion window, in bytes. Source: RFC 9002, 7 (NewReno). Loss without queueing delay is random or
 * comes from a very short queue, so it shrinks the window only to the amount recently delivered.
 */
export class CongestionWindow {
  #datagramBytes: number;
  #windowBytes: number;
  #slowStartBelowBytes = Number.POSITIVE_INFINITY;
  /** Losses of packets sent before this time do not reduce the window again. */
  #reducedMs = Number.NEGATIVE_INFINITY;

  constructor(datagramBytes: number) {
    this.#datagramBytes = datagramBytes;
    this.#windowBytes = WINDOW_DATAGRAMS_INITIAL * datagramBytes;
  }

  get windowBytes(): number {
    return this.#windowBytes;
  }

  /** Call when the datagram size has grown. */
  resize(datagramBytes: number): void {
    this.#datagramBytes = datagramBytes;
    this.#windowBytes = Math.max(this.#floorBytes(), this.#windowBytes);
  }

  /** Call only for packets sent while this window limited the sender: an unused window must not grow. */
  onAcked(bytes: number, sentMs: number, isQueueing: boolean): void {
    if (sentMs <= this.#reducedMs) return;
    const share = this.#datagramBytes / this.#windowBytes;
    const isSmall = !isQueueing && this.#windowBytes < CHANCE_BYTES;
    if (isSmall || this.#windowBytes < this.#slowStartBelowBytes) this.#windowBytes += bytes;
    else this.#windowBytes += bytes * (isQueueing ? share : Math.max(share, GROWTH_WITHOUT_QUEUE));
  }

  onLost(sentMs: number, nowMs: number, { isQueueing, isGrowing, bestBytes }: PathSigns): void {
    if (sentMs <= this.#reducedMs) return;
    if (!isQueueing && (isGrowing || this.#windowBytes <= CHANCE_BYTES)) return;
    this.#reducedMs = nowMs;
    const leastBytes = isQueueing ? this.#floorBytes() : Math.max(CHANCE_BYTES, bestBytes);
    this.#windowBytes = Math.min(this.#windowBytes, Math.max(leastBytes, this.#windowBytes * REDUCTION));
    this.#slowStartBelowBytes = this.#windowBytes;
  }

  /** Restarts from the smallest window after persistent congestion. Call after `onLost`. */
  onPersistent(): void {
    this.#windowBytes = this.#floorBytes();
  }

  /** Call when apparent queueing delay turns out to be path latency, so the capacity is unknown. */
  onLongerPath(): void {
    this.#slowStartBelowBytes = Number.POSITIVE_INFINITY;
  }

  #floorBytes(): number {
    return WINDOW_DATAGRAMS_MIN * this.#datagramBytes;
  }
}
