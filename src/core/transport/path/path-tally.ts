import type { SentPacket } from "../delivery/retransmit.ts";
import { ACK_BLOCK_BYTES_MAX } from "../packets/ack-ranges.ts";
import { DATAGRAM_BYTES_SAFE } from "../packets/packet.ts";
import type { LinkStats } from "../service.ts";

const LOSS_SMOOTHING = 1 / 64;
/** Loss rate, in either direction, above which a path is considered lossy. */
const LOSSY_SHARE = 0.025;
/**
 * A path stays lossy for this many received packets, because the duplicates that are sent over such a path hide its
 * losses.
 */
const LOSSY_PACKETS = 512;
/** Packets of at least this size reveal a path with too small an MTU. */
const LARGE_BYTES = (DATAGRAM_BYTES_SAFE * 3) / 4;
/** A longer pause between two retransmissions shows that the messages got through, or were withdrawn. */
const RETRANSMISSION_GAP_MS_MAX = 2000;

/** Loss statistics of one link. */
export class PathTally {
  /** The size that is safe without probing. */
  readonly #sureBytes: number;
  #loss = 0;
  /** Smoothed fraction of the peer's packets that arrived after a gap. */
  #gaps = 0;
  #gapsSinceFull = 0;
  #lossyPackets = 0;
  #acked = 0;
  #lost = 0;
  #largeLost = 0;
  /** Send time of the newest acknowledged large packet. Loss detection lags, so a reported loss may predate it. */
  #largeAckedMs = Number.NEGATIVE_INFINITY;
  #verifiedMs = Number.NEGATIVE_INFINITY;
  /** Size of the last packet whose messages were retransmitted. Reset to 0 once an equally large packet arrives. */
  #stuckBytes = 0;
  #stuckSinceMs = 0;
  #stuckUntilMs = 0;

  constructor(sureBytes: number) {
    this.#sureBytes = sureBytes;
  }

  /** Recent packet loss rate. */
  get loss(): number {
    return this.#loss;
  }

  /** Gaps in the received packets count too, because an idle link sends nothing whose loss it could detect. */
  get isLossy(): boolean {
    return this.#lossyPackets > 0;
  }

  /** How long messages have been retransmitted while only smaller packets, if any, got through. */
  get stuckMs(): number {
    return this.#stuckBytes === 0 ? 0 : this.#stuckUntilMs - this.#stuckSinceMs;
  }

  get metrics(): Pick<LinkStats, "loss" | "acked" | "lost" | "largeLost" | "verifiedMs"> {
    return {
      loss: this.#loss,
      acked: this.#acked,
      lost: this.#lost,
      largeLost: this.#largeLost,
      verifiedMs: this.#verifiedMs,
    };
  }

  /** Whether inbound packets were lost more than once since the last full-size packet. */
  get missesLarge(): boolean {
    return this.#gapsSinceFull > 1;
  }

  onReceived(isBehindGap: boolean, bytes: number): void {
    if (bytes >= DATAGRAM_BYTES_SAFE - ACK_BLOCK_BYTES_MAX) this.#gapsSinceFull = 0;
    else if (isBehindGap) this.#gapsSinceFull++;
    this.#gaps += ((isBehindGap ? 1 : 0) - this.#gaps) * LOSS_SMOOTHING;
    if (Math.max(this.#loss, this.#gaps) > LOSSY_SHARE) this.#lossyPackets = LOSSY_PACKETS;
    else if (this.#lossyPackets > 0) this.#lossyPackets--;
  }

  onAcked(packet: SentPacket): void {
    this.#loss -= this.#loss * LOSS_SMOOTHING;
    this.#acked++;
    if (packet.bytes >= this.#stuckBytes) this.#stuckBytes = 0;
    if (packet.bytes >= LARGE_BYTES) this.#verifiedMs = Math.max(this.#verifiedMs, packet.sentMs);
    if (!this.#isLarge(packet)) return;
    this.#largeLost = 0;
    this.#largeAckedMs = Math.max(this.#largeAckedMs, packet.sentMs);
  }

  onLost(packet: SentPacket): void {
    this.#loss += (1 - this.#loss) * LOSS_SMOOTHING;
    this.#lost++;
    if (this.#isLarge(packet) && packet.sentMs > this.#largeAckedMs) this.#largeLost++;
  }

  /** Call when a packet's messages must be retransmitted. */
  onRetransmit({ bytes }: SentPacket, nowMs: number): void {
    const isNew = this.#stuckBytes === 0 || nowMs - this.#stuckUntilMs > RETRANSMISSION_GAP_MS_MAX;
    if (isNew) this.#stuckSinceMs = nowMs;
    this.#stuckUntilMs = nowMs;
    this.#stuckBytes = bytes;
  }

  /** Call when no messages are awaiting acknowledgment. */
  onAllDelivered(): void {
    this.#stuckBytes = 0;
  }

  #isLarge({ bytes }: SentPacket): boolean {
    return bytes >= LARGE_BYTES && bytes <= this.#sureBytes;
  }
}
