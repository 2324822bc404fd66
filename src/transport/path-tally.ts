import { DATAGRAM_BYTES_SAFE } from "./packet.ts";
import type { SentPacket } from "./retransmit.ts";
import type { LinkStats } from "./service.ts";

const LOSS_SMOOTHING = 1 / 64;
/** Above this loss, in either direction, a path counts as lossy. */
const LOSSY_SHARE = 0.025;
/** It stays so for this many received packets, since the copies sent over a lossy path hide its gaps. */
const LOSSY_PACKETS = 512;
/** Packets of at least this size reveal a path with too small an MTU. */
const LARGE_BYTES = (DATAGRAM_BYTES_SAFE * 3) / 4;

/** Loss statistics of one link. */
export class PathTally {
  /** The size that is safe without probing. */
  readonly #sureBytes: number;
  #loss = 0;
  /** Smoothed share of the peer's packets that arrived behind a gap. */
  #gaps = 0;
  #lossyPackets = 0;
  #acked = 0;
  #lost = 0;
  #largeLost = 0;

  constructor(sureBytes: number) {
    this.#sureBytes = sureBytes;
  }

  /** Share of packets lost lately. */
  get loss(): number {
    return this.#loss;
  }

  /** An idle link sends nothing that is acknowledged, so only gaps in what it receives show the loss. */
  get isLossy(): boolean {
    return this.#lossyPackets > 0;
  }

  get figures(): Pick<LinkStats, "loss" | "acked" | "lost" | "largeLost"> {
    return { loss: this.#loss, acked: this.#acked, lost: this.#lost, largeLost: this.#largeLost };
  }

  onReceived(isBehindGap: boolean): void {
    this.#gaps += ((isBehindGap ? 1 : 0) - this.#gaps) * LOSS_SMOOTHING;
    if (Math.max(this.#loss, this.#gaps) > LOSSY_SHARE) this.#lossyPackets = LOSSY_PACKETS;
    else if (this.#lossyPackets > 0) this.#lossyPackets--;
  }

  onAcked(packet: SentPacket): void {
    this.#loss -= this.#loss * LOSS_SMOOTHING;
    this.#acked++;
    if (this.#isLarge(packet)) this.#largeLost = 0;
  }

  onLost(packet: SentPacket): void {
    this.#loss += (1 - this.#loss) * LOSS_SMOOTHING;
    this.#lost++;
    if (this.#isLarge(packet)) this.#largeLost++;
  }

  #isLarge({ bytes }: SentPacket): boolean {
    return bytes >= LARGE_BYTES && bytes <= this.#sureBytes;
  }
}
