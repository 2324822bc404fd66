// Each leadership transfer stalls writes, so a leader acts only on a stable recommendation. Three more waits keep leadership from
// flapping. They grow with the *streak* of recent automatic transfers, which each leader passes on to its successor:
//
// - In a streak, a recommendation has to persist longer.
// - If the new leader is slow from the start, the transfer has not helped, and the next one waits for minutes.
// - A member that has given up leadership is *on probation*: it regains leadership only after it has been healthy for a while.

import type { NodeId } from "../../../core/base/ids.ts";
import type { LeadMove } from "../../../core/wire/members/leading-codec.ts";

const LASTING_MS_MIN = 3_000;
const LASTING_MS_MAX = 15_000;
/** The latency gain per write, multiplied by how long it has persisted. A gain of 10 ms must persist for 15 s. */
const GAIN_AREA = 150_000;
/** If the successor is slow too, a recommendation must persist for this many of its writes, to rule out noise. */
const LASTING_WRITES = 30;
/** Caps the time credited to one round, so that a recommendation must hold for many rounds. */
const ROUND_MS_MAX = 500;
const TRIAL_MS = 6_000;
const FUTILE_PAUSE_MS = 5 * 60_000;
/** A cost this many times higher than the one a transfer failed to fix counts as a new fault. */
const NEW_FAULT_FACTOR = 4;
const PROBATION_MS = 30_000;
const DOUBLINGS_MAX = 4;

/** A recommended transfer, with the cost of a write before and after it. */
export type Wish = Pick<LeadMove, "reason" | "cause" | "fromMs" | "toMs">;

/** Decides when a group's recommendation has persisted long enough. Times are monotonic. */
export class TransferBackoff {
  #last: { readonly move: LeadMove; readonly atMs: number } | undefined;
  /** The recommendation that has held in most rounds since `sinceMs`. */
  #held: Readonly<Record<"sinceMs" | "atMs" | "forMs" | "area", number>> | undefined;
  /** The cost under the new leader, if the last transfer has not helped. */
  #uncuredMs: number | undefined;
  /** When the former leader became healthy. */
  #soundSinceMs = 0;

  get last(): { readonly move: LeadMove; readonly atMs: number } | undefined {
    return this.#last;
  }

  onMoved(move: LeadMove, nowMs: number): void {
    this.#last = { move, atMs: nowMs };
    this.#soundSinceMs = nowMs;
    this.#uncuredMs = undefined;
    this.forget();
  }

  /**
   * Call in each round that recommends no transfer. The earlier recommendation decays gradually, because a lossy link
   * sometimes looks healthy. Returns whether any of it remains.
   */
  doubt(nowMs: number): boolean {
    const held = this.#held;
    if (held === undefined) return false;
    const forMs = Math.min(held.forMs, LASTING_MS_MAX) - (nowMs - held.atMs);
    this.#held =
      forMs > 0 ? { ...held, atMs: nowMs, forMs, area: (held.area * forMs) / held.forMs } : undefined;
    return forMs > 0;
  }

  /** Call when this node is not the leader, or has started a transfer. */
  forget(): void {
    this.#held = undefined;
  }

  /** A streak ends when no transfer has followed for twice its longest wait. */
  streak(nowMs: number): number {
    const last = this.#last;
    return last !== undefined && nowMs - last.atMs < 2 * this.#grown(FUTILE_PAUSE_MS) ? last.move.streak : 0;
  }

  /** Whether the last transfer was made to reduce latency, and it is too early to tell if it helped. */
  isOnTrial(nowMs: number): boolean {
    return this.#last?.move.reason === "speed" && nowMs - this.#last.atMs < TRIAL_MS;
  }

  /** Call when the former leader is degraded. */
  onRelapse(nowMs: number): void {
    this.#soundSinceMs = nowMs;
  }

  isOnProbation(member: NodeId, nowMs: number): boolean {
    const move = this.#last?.move;
    if (move?.from !== member || move.reason === "preferred" || move.reason === "named") return false;
    return nowMs - this.#soundSinceMs < this.#grown(PROBATION_MS);
  }

  /** Call in each round that recommends a transfer. */
  weigh({ reason, cause, fromMs, toMs }: Wish, nowMs: number): "move" | "watch" | "stay" {
    const held = this.#held ?? { sinceMs: nowMs, atMs: nowMs, forMs: 0, area: 0 };
    const roundMs = Math.min(nowMs - held.atMs, ROUND_MS_MAX);
    this.#held = {
      ...held,
      atMs: nowMs,
      forMs: held.forMs + roundMs,
      area: held.area + roundMs * (fromMs - toMs),
    };
    const { sinceMs, forMs, area } = this.#held;
    if (forMs < LASTING_MS_MIN) return "watch";
    if (reason !== "speed") return "move";
    if (this.isOnTrial(sinceMs)) this.#uncuredMs ??= Math.max(fromMs, this.#last?.move.fromMs ?? 0);
    const isPausing = nowMs - (this.#last?.atMs ?? 0) < this.#grown(FUTILE_PAUSE_MS);
    if (isPausing && fromMs < NEW_FAULT_FACTOR * (this.#uncuredMs ?? 0)) return "stay";
    const lastingMs = Math.min(LASTING_MS_MIN * (1 + this.streak(nowMs)), LASTING_MS_MAX);
    // Packet loss is not scheduler noise, and it also affects client packets, which the cost does not include.
    const isWorthIt = area >= GAIN_AREA || cause === "loss";
    return forMs >= Math.max(lastingMs, LASTING_WRITES * toMs) && isWorthIt ? "move" : "watch";
  }

  #grown(ms: number): number {
    return ms * 2 ** Math.min(Math.max(0, (this.#last?.move.streak ?? 0) - 1), DOUBLINGS_MAX);
  }
}
