import type { NodeId, Slot } from "../../../core/base/ids.ts";
import { NOBODY } from "../../../core/base/ids.ts";
import { HEARTBEAT_MS } from "../../../core/base/limits.ts";
import { isUnfit } from "../../../core/paxos/fitness.ts";
import type { Progress } from "../../../core/paxos/messages.ts";

const LATELY_MS = 3 * HEARTBEAT_MS;
const NEVER = Number.NEGATIVE_INFINITY;

/** Tracks whether the member that should lead a group, to keep leaders balanced, could take over now. */
export class LeaderBalance {
  readonly preferred: NodeId;
  /** The leader's watermark at the last message from the preferred member. */
  #heard = { chosen: 0, atMs: NEVER };
  #readyMs = NEVER;

  constructor(preferred: NodeId = NOBODY) {
    this.preferred = preferred;
  }

  /**
   * Notes whether the preferred member keeps up, because writes wait until a successor has every slot. A small lag is
   * not enough to tell: the member may still need a snapshot.
   */
  onProgress({ learned, fitness }: Pick<Progress, "learned" | "fitness">, chosen: Slot, nowMs: number): void {
    const keepsUp = learned >= this.#heard.chosen && nowMs - this.#heard.atMs <= LATELY_MS;
    if (keepsUp && !isUnfit(fitness)) this.#readyMs = nowMs;
    this.#heard = { chosen, atMs: nowMs };
  }

  isReady(nowMs: number): boolean {
    return nowMs - this.#readyMs <= LATELY_MS;
  }
}
