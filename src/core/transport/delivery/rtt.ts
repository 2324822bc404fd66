import { TICK_MS } from "../../base/limits.ts";

/** Acknowledgments are delayed this long so that they can be piggybacked... */
export const ACK_DELAY_MS = 5;
/** ...and up to one tick more, since only ticks check the delay. */
export const ACK_DELAY_MS_MAX = ACK_DELAY_MS + TICK_MS;

/** The RTT assumed before the first sample, typical of a slow LAN. */
export const RTT_INITIAL_MS = 50;
const VARIATION_MIN_MS = 0.25;
/** Event loops stall for a few ms under load; a probe earlier than this would mostly be wasted. */
export const PROBE_MS_MIN = 20;
export const PROBE_MS_MAX = 160;
const LOSS_DELAY_MS_MIN = 2;
/** A floor for samples, since the clock may not advance between two events. */
const RTT_MS_MIN = 0.01;
/** Source: RFC 9002, 7.6.1. */
const PERSISTENT_TIMEOUTS = 3;
/** The minimum RTT covers only the last one or two periods, because routes change. */
const PERIOD_MS = 2000;
/** An RTT this far above the minimum indicates queueing. Smaller increases are jitter or event loop delay. */
const QUEUE_FACTOR = 1.25;
const QUEUE_MS_MIN = 5;
/**
 * Minimum time and round trips for which every packet must be delayed to indicate a queue. A busy host delays only some
 * packets, and a smaller window would not help it. Source: RFC 8289, 4.2.
 */
const QUEUE_LASTS_MS = 100;
const QUEUE_LASTS_ROUND_TRIPS = 8;

/** After a late acknowledgement, the probe timeout is this multiple of its delay. */
const LATE_FACTOR = 3;
/** The longer probe timeout applies to packets sent within this time. */
const LATE_LASTS_MS = 4000;

/** Smoothed round-trip time and the timeouts derived from it. Times in ms. Source: RFC 9002, 5 and 6. */
export class RttEstimator {
  #smoothedMs = RTT_INITIAL_MS;
  #variationMs = RTT_INITIAL_MS / 2;
  #latestMs = RTT_INITIAL_MS;
  #smallestMs = Number.POSITIVE_INFINITY;
  /** The minimum RTT in the current and previous periods. */
  #presentMs = Number.POSITIVE_INFINITY;
  #formerMs = Number.POSITIVE_INFINITY;
  #periodEndMs = Number.NEGATIVE_INFINITY;
  /** When the last round trip without queueing delay ended. */
  #undelayedMs = 0;
  #isQueueing = false;
  /** The longest recent delay of a late acknowledgment, and when that sample expires. */
  #lateMs = 0;
  #lateUntilMs = 0;
  /** The delay announced by an overloaded peer, and its expiry. */
  #announcedMs = 0;
  #announcedUntilMs = 0;

  get smoothedMs(): number {
    return this.#smoothedMs;
  }

  /** Like `smoothedMs`, but 0 instead of a guess before the first sample. */
  get measuredMs(): number {
    return Number.isFinite(this.#smallestMs) ? this.#smoothedMs : 0;
  }

  /** The minimum RTT over the last few seconds; 0 before the first sample. */
  get smallestMs(): number {
    return Number.isFinite(this.#presentMs) ? Math.min(this.#presentMs, this.#formerMs) : 0;
  }

  /** Whether all recent round trips show queueing delay. */
  get isQueueing(): boolean {
    return this.#isQueueing;
  }

  /** `ackDelayMs` is the delay reported by the peer. It is capped at ACK_DELAY_MS_MAX. */
  sample(measuredMs: number, ackDelayMs: number, nowMs: number): void {
    const roundTripMs = Math.max(RTT_MS_MIN, measuredMs);
    const isFirst = this.#smallestMs === Number.POSITIVE_INFINITY;
    this.#smallestMs = Math.min(this.#smallestMs, roundTripMs);
    const delay = Math.min(ackDelayMs, ACK_DELAY_MS_MAX);
    const adjusted = roundTripMs - delay >= this.#smallestMs ? roundTripMs - delay : roundTripMs;
    this.#latestMs = adjusted;
    this.#notePeriod(adjusted, nowMs);
    const { smallestMs } = this;
    if (adjusted <= QUEUE_FACTOR * smallestMs + QUEUE_MS_MIN) this.#undelayedMs = nowMs;
    this.#isQueueing =
      nowMs - this.#undelayedMs >= Math.max(QUEUE_LASTS_MS, QUEUE_LASTS_ROUND_TRIPS * smallestMs);
    if (isFirst) {
      this.#smoothedMs = adjusted;
      this.#variationMs = adjusted / 2;
      return;
    }
    this.#variationMs += (Math.abs(this.#smoothedMs - adjusted) - this.#variationMs) / 4;
    this.#smoothedMs += (adjusted - this.#smoothedMs) / 8;
  }

  /**
   * Records an acknowledgment's latency. Do not call if it or its packet was lost. RTT samples miss the worst delays,
   * because they use the newest packet and exclude process pauses. Probes during such waits would only lengthen them.
   * Source: RFC 4015, which also raises the timeout after a needless retransmission.
   */
  onAnswer(waitedMs: number, nowMs: number): void {
    if (nowMs >= this.#lateUntilMs) this.#lateMs = 0;
    if (waitedMs <= Math.max(PROBE_MS_MIN, this.#timeoutMs()) || waitedMs < this.#lateMs / LATE_FACTOR)
      return;
    this.#lateMs = Math.max(this.#lateMs, waitedMs);
    this.#lateUntilMs = nowMs + LATE_LASTS_MS;
  }

  /** Packets sent before `untilMs` have a probe timeout of at least `delayMs`. */
  expectDelay(delayMs: number, untilMs: number): void {
    this.#announcedMs = delayMs;
    this.#announcedUntilMs = untilMs;
  }

  /** Whether the peer has announced a delay for a packet sent at this time. */
  isDelayed(sentMs: number): boolean {
    return sentMs < this.#announcedUntilMs && this.#announcedMs > 0;
  }

  /** A packet is declared lost if it is this much older than an acknowledged one. */
  get lossDelayMs(): number {
    return Math.max(LOSS_DELAY_MS_MIN, (9 / 8) * Math.max(this.#smoothedMs, this.#latestMs));
  }

  /** The probe timeout for a packet sent at `sentMs`, after `unanswered` earlier probes. */
  probeMs(unanswered: number, capMs = PROBE_MS_MAX, sentMs = 0): number {
    const lateMs = sentMs < this.#lateUntilMs ? this.#lateMs : 0;
    const timeoutMs = this.#timeoutMs();
    const first = Math.max(PROBE_MS_MIN, timeoutMs, LATE_FACTOR * lateMs);
    const announcedMs = this.isDelayed(sentMs) ? this.#announcedMs : 0;
    // Always wait at least one round trip, even if that exceeds the cap.
    return Math.max(timeoutMs, announcedMs, Math.min(capMs, first * 2 ** Math.min(unanswered, 10)));
  }

  /** Losing every packet for this long is persistent congestion. Infinite before the first sample. */
  get persistentMs(): number {
    const isKnown = this.#smallestMs < Number.POSITIVE_INFINITY;
    return isKnown ? PERSISTENT_TIMEOUTS * this.#timeoutMs() : Number.POSITIVE_INFINITY;
  }

  #notePeriod(roundTripMs: number, nowMs: number): void {
    if (nowMs >= this.#periodEndMs) {
      // A link that carries only heartbeats takes no samples, and its route may have changed long ago.
      this.#formerMs = nowMs < this.#periodEndMs + PERIOD_MS ? this.#presentMs : roundTripMs;
      this.#periodEndMs = nowMs + PERIOD_MS;
      this.#presentMs = roundTripMs;
    } else if (roundTripMs < this.#presentMs) this.#presentMs = roundTripMs;
  }

  #timeoutMs(): number {
    return this.#smoothedMs + Math.max(4 * this.#variationMs, VARIATION_MIN_MS) + ACK_DELAY_MS_MAX;
  }
}
