import type { LeadMove } from "../../../core/wire/members/leading-codec.ts";

export const LASTING_MS_MIN = 3_000;
const LASTING_MS_MAX = 15_000;
/** The latency gain per write, multiplied by how long it has persisted. A gain of 10 ms must persist for 15 s. */
const GAIN_AREA = 150_000;
/** If the successor is slow too, a recommendation must persist for this many of its writes, to rule out noise. */
const LASTING_WRITES = 30;
/** Caps the time credited to one round, so that a recommendation must hold for many rounds. */
const ROUND_MS_MAX = 500;

/** A recommendation to transfer leadership, which has held in most survey rounds since `sinceMs`. */
export class Recommendation {
  readonly sinceMs: number;
  #atMs: number;
  #forMs = 0;
  #area = 0;

  constructor(nowMs: number) {
    this.sinceMs = nowMs;
    this.#atMs = nowMs;
  }

  /** Call in each round that recommends a transfer. Returns whether to act, which takes longer in a streak of transfers. */
  confirm(move: Pick<LeadMove, "reason" | "cause" | "fromMs" | "toMs" | "streak">, nowMs: number): boolean {
    const roundMs = Math.min(nowMs - this.#atMs, ROUND_MS_MAX);
    this.#atMs = nowMs;
    this.#forMs += roundMs;
    this.#area += roundMs * (move.fromMs - move.toMs);
    if (move.reason !== "speed") return this.#forMs >= LASTING_MS_MIN;
    const lastingMs = Math.min(LASTING_MS_MIN * move.streak, LASTING_MS_MAX);
    // Packet loss is not scheduler noise, and it also affects client packets, which the cost does not include.
    const isWorthIt = this.#area >= GAIN_AREA || move.cause === "loss";
    return isWorthIt && this.#forMs >= Math.max(lastingMs, LASTING_WRITES * move.toMs);
  }

  /** Call in each other round. Decays gradually, because a lossy link sometimes looks healthy. Returns whether anything remains. */
  weaken(nowMs: number): boolean {
    const forMs = Math.max(0, Math.min(this.#forMs, LASTING_MS_MAX) - (nowMs - this.#atMs));
    this.#area *= forMs && forMs / this.#forMs;
    this.#atMs = nowMs;
    this.#forMs = forMs;
    return forMs > 0;
  }
}
