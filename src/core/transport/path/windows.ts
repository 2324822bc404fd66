import { TICK_MS } from "../../base/limits.ts";
import type { SentPacket, SentPackets } from "../delivery/retransmit.ts";
import type { RttEstimator } from "../delivery/rtt.ts";
import type { Priority } from "../service.ts";
import { CongestionWindow } from "./congestion.ts";
import { Deliveries } from "./deliveries.ts";
import { Pace } from "./pace.ts";
import { BUSY_LINKS, chargeOf } from "./path.ts";
import type { PathTally } from "./path-tally.ts";

/** Fraction of the congestion window available to background packets, leaving room for prompt ones. */
const BACKGROUND_SHARE = 1 / 2;
/** Paced packets reach the peer evenly. This many receive windows in a tick fill a quarter of its buffer. */
const BACKGROUND_WINDOWS_PER_TICK = BUSY_LINKS / 2;
/** Under constant prompt traffic, the background still gets one packet in this many. */
const BACKGROUND_EVERY = 8;
/** Loss above this share counts as congestion, even without queueing delay. */
const LOSS_BY_CHANCE_MAX = 0.3;
/** If the minimum RTT jumps by this factor plus one tick, assume that the route has changed. */
const LONGER_PATH_FACTOR = 2;

/**
 * Limits a link's bytes in flight by the congestion window and by the peer's receive window, and shares them
 * between prompt and background traffic.
 */
export class Windows {
  readonly #sent: SentPackets;
  #rtt: RttEstimator;
  readonly #tally: PathTally;
  readonly #peerBytes: number;
  #congestion: CongestionWindow;
  #deliveries = new Deliveries();
  readonly #pace = new Pace();
  #datagramBytes: number;
  /** Packets below this number were sent while the congestion window limited the sender. */
  #limitedBelow = 0;
  /** The share of the window that the traffic could use when the window last limited it. */
  #limitedShare = 1;
  /** Number of prompt packets sent since the last background packet. */
  #promptRun = 0;
  /** The minimum RTT as of the last acknowledgment. */
  #smallestMs = 0;

  /** `peerBytes` is the peer's receive window, in charged bytes. */
  constructor(
    { sent, rtt, tally }: { sent: SentPackets; rtt: RttEstimator; tally: PathTally },
    peerBytes: number,
    datagramBytes: number,
  ) {
    this.#sent = sent;
    this.#rtt = rtt;
    this.#tally = tally;
    this.#peerBytes = peerBytes;
    this.#congestion = new CongestionWindow(datagramBytes);
    this.#datagramBytes = datagramBytes;
  }

  /** The congestion window. */
  get congestionBytes(): number {
    return this.#congestion.windowBytes;
  }

  /** Whether another packet fits. */
  get isOpen(): boolean {
    const { charge, backgroundCharge } = this.#sent;
    // On a long path most packets are on the wire, not in the peer's buffer, which is read at least every tick.
    const windows = Math.max(1, Math.min(BUSY_LINKS, this.#rtt.smallestMs / TICK_MS));
    return this.#hasCapacity(1, charge - backgroundCharge, windows);
  }

  /** Whether background traffic is waiting for the pacer rather than for an acknowledgement. */
  get isPaced(): boolean {
    return !this.#pace.isOpen;
  }

  /** Whether a background packet may be sent now, given whether prompt traffic is waiting. */
  isBackgroundNext(hasPrompt: boolean): boolean {
    if (hasPrompt) return this.#promptRun >= BACKGROUND_EVERY - 1;
    const windows = Math.max(
      BACKGROUND_SHARE,
      (BACKGROUND_WINDOWS_PER_TICK * this.#rtt.smallestMs) / TICK_MS,
    );
    return this.#pace.isOpen && this.#hasCapacity(BACKGROUND_SHARE, this.#sent.charge, windows);
  }

  /** Call when the datagram size has grown. */
  resize(datagramBytes: number): void {
    this.#datagramBytes = datagramBytes;
    this.#congestion.resize(datagramBytes);
  }

  /** Resets the path capacity estimate. */
  onNewPath(rtt: RttEstimator): void {
    this.#rtt = rtt;
    this.#congestion = new CongestionWindow(this.#datagramBytes);
    this.#deliveries = new Deliveries();
  }

  onFlush(nowMs: number): void {
    this.#pace.advance(nowMs, this.#congestion.windowBytes / this.#rtt.smoothedMs, this.#datagramBytes);
  }

  /** Call for each packet that is filled with messages. */
  onPacked(priority: Priority): void {
    this.#promptRun = priority === "prompt" ? this.#promptRun + 1 : 0;
    if (priority === "background") this.#pace.spend(this.#datagramBytes);
  }

  /** Call after a flush. Records whether sending was limited by the congestion window. */
  onFlushed(hasWork: (priority: Priority) => boolean): void {
    const used = this.#sent.bytes / this.#congestion.windowBytes;
    const isPromptHeldBack = used >= 1 && hasWork("prompt");
    if (!isPromptHeldBack && !(used >= BACKGROUND_SHARE && hasWork("background"))) return;
    this.#limitedBelow = this.#sent.next;
    this.#limitedShare = isPromptHeldBack ? 1 : BACKGROUND_SHARE;
  }

  onAcked(packet: SentPacket, nowMs: number): void {
    const isLimited = packet.number < this.#limitedBelow;
    this.#deliveries.onAcked(packet, nowMs);
    const { smallestMs } = this.#rtt;
    if (smallestMs > LONGER_PATH_FACTOR * this.#smallestMs + TICK_MS) this.#congestion.onLongerPath();
    this.#smallestMs = smallestMs;
    if (isLimited) this.#congestion.onAcked(packet.bytes, packet.sentMs, this.#isQueueing());
  }

  onLost({ isProbe, sentMs }: SentPacket, nowMs: number): void {
    if (isProbe) return;
    const { isGrowing } = this.#deliveries;
    const bestBytes = this.#deliveries.bestBytes / this.#limitedShare;
    this.#congestion.onLost(sentMs, nowMs, { isQueueing: this.#isQueueing(), isGrowing, bestBytes });
  }

  /** Call with the time span in which every packet was lost. */
  onNothingArrived(durationMs: number): void {
    if (durationMs > this.#rtt.persistentMs) this.#congestion.onPersistent();
  }

  #isQueueing(): boolean {
    return this.#rtt.isQueueing || this.#tally.loss > LOSS_BY_CHANCE_MAX;
  }

  /** Whether another packet fits in this share of the congestion window and, added to `charge`, in this many receive windows. */
  #hasCapacity(share: number, charge: number, windows: number): boolean {
    if (this.#sent.oldest === undefined) return true;
    if (this.#sent.bytes >= this.#congestion.windowBytes * share) return false;
    return charge + chargeOf(this.#datagramBytes) <= this.#peerBytes * windows;
  }
}
