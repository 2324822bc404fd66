// Each leadership transfer stalls writes, so a leader follows only advice that lasts. Three more waits keep leadership from
// bouncing. They grow with the *streak* of recent moves for speed, which each leader passes on to its successor:
//
// - In a streak, advice has to last longer.
// - If the new leader is slow from its start, the move has not helped, and the next one waits for minutes.
// - A member that has given up leadership is *on probation*: it regains leadership only after it has been healthy for a while.

import type { NodeId } from "../../../core/base/ids.ts";
import type { LeadMove } from "../../../core/wire/members/leading-codec.ts";

const LASTING_MS_MIN = 3_000;
const LASTING_MS_MAX = 15_000;
/** The gain of one write, multiplied by the time for which it has lasted. So a gain of 10 ms has to last for 15 s. */
const GAIN_AREA = 150_000;
/** Where even the successor is slow, advice has to last for this many of its writes. Fewer would be chance. */
const LASTING_WRITES = 30;
/** One round stands for at most this much time, so that the advice has to hold in many. */
const ROUND_MS_MAX = 500;
const TRIAL_MS = 6_000;
const FUTILE_PAUSE_MS = 5 * 60_000;
/** A cost of this many times the one that a move has not cured is a new fault. */
const NEW_FAULT_FACTOR = 4;
const PROBATION_MS = 30_000;
const DOUBLINGS_MAX = 4;

/** A move that the rule advises, with the cost of a write before and after it. */
export type Wish = Pick<LeadMove, "reason" | "cause" | "fromMs" | "toMs">;

/** Decides when the advice for one group has lasted long enough. Times are monotonic. */
export class TransferBackoff {
  #last: { readonly move: LeadMove; readonly atMs: number } | undefined;
  /** The advice that has held in most rounds since `sinceMs`. */
  #held: Readonly<Record<"sinceMs" | "atMs" | "forMs" | "area", number>> | undefined;
  /** The cost under the new leader, if the last move has not helped. */
  #uncuredMs: number | undefined;
  /** Since when the former leader has been sound. */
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
   * Call in each round in which the rule advises no move. That wears the earlier advice down, but does not end it at once, because
   * a lossy link has lucky moments. Returns whether some is left.
   */
  doubt(nowMs: number): boolean {
    const held = this.#held;
    if (held === undefined) return false;
    const forMs = Math.min(held.forMs, LASTING_MS_MAX) - (nowMs - held.atMs);
    this.#held =
      forMs > 0 ? { ...held, atMs: nowMs, forMs, area: (held.area * forMs) / held.forMs } : undefined;
    return forMs > 0;
  }

  /** Call when this node does not lead, or has begun to hand over. */
  forget(): void {
    this.#held = undefined;
  }

  /** A streak ends when no move has followed for twice its longest wait. */
  streak(nowMs: number): number {
    const last = this.#last;
    return last !== undefined && nowMs - last.atMs < 2 * this.#grown(FUTILE_PAUSE_MS) ? last.move.streak : 0;
  }

  /** Whether the last move was for speed, and it is too early to say that it has helped. */
  isOnTrial(nowMs: number): boolean {
    return this.#last?.move.reason === "speed" && nowMs - this.#last.atMs < TRIAL_MS;
  }

  /** Call when the former leader is not sound. */
  onRelapse(nowMs: number): void {
    this.#soundSinceMs = nowMs;
  }

  isOnProbation(member: NodeId, nowMs: number): boolean {
    const move = this.#last?.move;
    if (move?.from !== member || move.reason === "preferred" || move.reason === "named") return false;
    return nowMs - this.#soundSinceMs < this.#grown(PROBATION_MS);
  }

  /** Call in each round in which the rule advises a move. */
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
    // Loss is no noise of a scheduler, and it also strikes the packets of clients, which the cost leaves out.
    const isWorthIt = area >= GAIN_AREA || cause === "loss";
    return forMs >= Math.max(lastingMs, LASTING_WRITES * toMs) && isWorthIt ? "move" : "watch";
  }

  #grown(ms: number): number {
    return ms * 2 ** Math.min(Math.max(0, (this.#last?.move.streak ?? 0) - 1), DOUBLINGS_MAX);
  }
}
