import type { NodeId, Slot } from "../../../core/base/ids.ts";
import { NOBODY } from "../../../core/base/ids.ts";
import { HEARTBEAT_MS } from "../../../core/base/limits.ts";
import { isUnfit } from "../../../core/paxos/fitness.ts";
import type { Progress } from "../../../core/paxos/messages.ts";

const LATELY_MS = 3 * HEARTBEAT_MS;
/** A failed leadership transfer stalls writes, so retries back off exponentially between these bounds. */
const PAUSE_MS_MIN = 2_000;
const PAUSE_MS_MAX = 10_000;
const NEVER = Number.NEGATIVE_INFINITY;

/**
 * Decides when to transfer a group's leadership to the preferred member, to keep leaders balanced. That member is considered
 * only while leader placement accepts it.
 */
export class LeaderBalance {
  readonly preferred: NodeId;
  /** The leader's watermark at the last message from the preferred member. */
  #heard = { chosen: 0, atMs: NEVER };
  #readyMs = NEVER;
  #notBeforeMs = NEVER;
  #pauseMs = PAUSE_MS_MIN;

  constructor(preferred: NodeId = NOBODY) {
    this.preferred = preferred;
  }

  /** How long a group with a pending leadership transfer may quiesce. */
  get pauseMs(): number {
    return this.#pauseMs;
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

  /** The preferred member gave up leadership: it is stopping, cannot serve, is slow, or sees a different set of live nodes. */
  onResigned(nowMs: number): void {
    this.#notBeforeMs = nowMs + PAUSE_MS_MAX;
  }

  /** The member to transfer leadership to now, if any. A leader that cannot serve returns NOBODY, meaning the best follower. */
  successor(nowMs: number, canServe: boolean): NodeId | undefined {
    const isReady = nowMs - this.#readyMs <= LATELY_MS;
    if (nowMs < this.#notBeforeMs || (canServe && !isReady)) return undefined;
    this.#notBeforeMs = nowMs + this.#pauseMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS_MAX);
    return isReady ? this.preferred : NOBODY;
  }
}
